//  post_secret: the secret that a worker shares with a web application, and its file
//  SPDX-License-Identifier: MPL-2.0

#include "worker/post/post_secret.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_folder.h"
#include "common/text/stint_text.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEXT_MAX 256  //  Size of the longest file
#define NEW_SIZE 32   //  Size in bytes of a new secret
#define BASE64 sodium_base64_VARIANT_ORIGINAL

bool
post_secret_parse (post_secret_t *self, stint_bytes_t text)
{
    size_t prefix = strlen (POST_SECRET_PREFIX);
    if (text.size < POST_SECRET_LEAST || text.size > TEXT_MAX)
        return false;
    if (memcmp (text.data, POST_SECRET_PREFIX, prefix) == 0)
        text = stint_text_skip (text, prefix);
    return sodium_base642bin (self->bytes, sizeof self->bytes, (const char *) text.data,
                              text.size, " \t\r\n", &self->size, NULL, BASE64)
               == 0
           && self->size >= POST_SECRET_LEAST;
}

char *
post_secret_load (post_secret_t *self, const char *path)
{
    uint8_t text [TEXT_MAX + 1];
    struct stat known;
    FILE *file = fopen (path, "re");
    size_t size = file ? fread (text, 1, sizeof text, file) : 0;
    bool failed = !file || ferror (file) || fstat (fileno (file), &known) != 0;
    int why = errno;
    if (file)
        fclose (file);
    if (failed)
        return stint_format ("cannot read the secret in %s: %s", path,
                             strerrordesc_np (why));
    if (!post_secret_parse (self, (stint_bytes_t){text, size}))
        return stint_format ("%s has no secret, which is " POST_SECRET_PREFIX
                             " and %d to %d bytes in base64\n"
                             "       a new one: echo " POST_SECRET_PREFIX
                             "$(head -c %d /dev/urandom | base64)",
                             path, POST_SECRET_LEAST, POST_SECRET_MOST, NEW_SIZE);
    if (S_ISREG (known.st_mode) && (known.st_mode & S_IRWXO))
        return stint_format ("all users have access to the secret in %s: chmod o= it, or "
                             "create a new secret",
                             path);
    return NULL;
}

char *
post_secret_path (void)
{
    const char *config = getenv ("XDG_CONFIG_HOME");
    const char *home = getenv ("HOME");
    if (config && *config == '/')
        return stint_format ("%s/stint/post-secret", config);
    return home && *home == '/' ? stint_format ("%s/.config/stint/post-secret", home)
                                : NULL;
}

//  Writes a random secret to a file, and syncs it. Returns 0 or an errno.

static int
s_write (int file)
{
    uint8_t bytes [NEW_SIZE];
    char text [sodium_base64_ENCODED_LEN (NEW_SIZE, BASE64)];
    randombytes_buf (bytes, sizeof bytes);
    sodium_bin2base64 (text, sizeof text, bytes, sizeof bytes, BASE64);
    return dprintf (file, POST_SECRET_PREFIX "%s\n", text) < 0 || fsync (file) != 0 ? errno
                                                                                    : 0;
}

//  The file gets its name when it is complete, and `link` replaces no file.

int
post_secret_make (const char *path)
{
    assert (*path == '/');
    if (access (path, F_OK) == 0)
        return 0;
    char *fresh = stint_format ("%s.XXXXXX", path);
    int why = stint_folder_make_above (fresh);
    int file = why ? -1 : mkostemp (fresh, O_CLOEXEC);
    if (!why)
        why = file < 0 ? errno : s_write (file);
    if (!why && link (fresh, path) != 0 && errno != EEXIST)
        why = errno;
    if (file >= 0) {
        close (file);
        unlink (fresh);
    }
    strrchr (fresh, '/') [1] = '\0';
    why = why ? why : stint_folder_sync (fresh);
    free (fresh);
    return why;
}
