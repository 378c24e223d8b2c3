//  worker_post: the options of a worker that posts its tasks to a web application
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/net/stint_program.h"
#include "worker/worker_options.h"
#include <strings.h>

//  Returns the name of the first of some options that was given, or null.

static const char *
s_find_given (const stint_config_t *config, const char *const *names)
{
    for (; *names; names++) {
        char path [32];
        snprintf (path, sizeof path, "worker/%s", *names);
        if (stint_config_given (config, path))
            return *names;
    }
    return NULL;
}

//  Returns an error message if an option is only for programs, or only for --post, and the
//  worker is of the other kind.

static char *
s_find_contradiction (const worker_options_t *self, char *const *rest)
{
    static const char *const for_posts [] = {"post-secret-file", "post-type", NULL};
    static const char *const programs [] = {"exec", "coproc", NULL};
    static const char *const for_programs [] = {
        "lines",     "with-meta",    "csv", "share",   "share-dir", "data",
        "cpu-limit", "memory-limit", "dir", "results", "grace",     NULL};
    const char *name =
        s_find_given (self->config, self->post.url ? for_programs : for_posts);
    if (!self->post.url)
        return name ? stint_format ("--%s requires --post URL", name) : NULL;
    if (*rest || s_find_given (self->config, programs))
        return stint_copy ("--post sends tasks to a web application, so it cannot be used "
                           "with --exec, --coproc or \"--\"");
    return name ? stint_format ("--%s is for programs, and a worker with --post runs none",
                                name)
                : NULL;
}

static bool
s_is_printable (const char *text)
{
    while (*text >= ' ' && *text <= '~')
        text++;
    return !*text;
}

//  Returns an error text if the value of an option is wrong. The text does not repeat the
//  value, which may contain a secret.

static const char *
s_find_wrong (const worker_options_t *self, const char *file)
{
    const char *url = self->post.url;
    if (strncasecmp (url, "http://", 7) != 0 && strncasecmp (url, "https://", 8) != 0)
        return "--post needs an address that begins with http:// or https://";
    const char *host = strstr (url, "://") + 3;
    size_t size = strcspn (host, "/?#");
    if (size == 0 || !s_is_printable (url) || strchr (url, ' '))
        return "--post needs an address with a host, in ASCII and without blanks, as in "
               "http://127.0.0.1:3000/jobs/my%20mail";
    if (memchr (host, '@', size))
        return "--post takes no user and password, which ps would show; the signature "
               "tells "
               "the application who sends a request";
    if (!s_is_printable (self->post.type) || !strchr (self->post.type, '/'))
        return "--post-type needs a media type, such as application/json";
    if (file && strncmp (file, POST_SECRET_PREFIX, strlen (POST_SECRET_PREFIX)) == 0)
        return "--post-secret-file needs the name of a file, not the secret, which ps "
               "would "
               "show";
    if (!file && stint_config_given (self->config, "worker/launch"))
        return "--post with --launch needs --post-secret-file, or each machine would "
               "create "
               "another secret";
    return NULL;
}

//  Reads the secret: from the given file, or from the default one, which is created if it
//  is missing. Returns an error message, or null.

static char *
s_take_secret (worker_options_t *self, const char *file)
{
    self->secret_file = file ? stint_copy (file) : post_secret_path ();
    if (!self->secret_file)
        return stint_copy ("--post needs --post-secret-file, because $HOME is not set");
    int why = file ? 0 : post_secret_make (self->secret_file);
    if (why)
        return stint_format ("cannot create a secret in %s: %s; --post-secret-file names "
                             "another file",
                             self->secret_file, strerrordesc_np (why));
    return post_secret_load (&self->post.secret, self->secret_file);
}

bool
worker_post_read (worker_options_t *self, char *const *rest)
{
    const char *file = stint_config_text (self->config, "worker/post-secret-file");
    self->post.url = stint_config_text (self->config, "worker/post");
    self->post.type = stint_config_text (self->config, "worker/post-type");
    char *fault = s_find_contradiction (self, rest);
    const char *wrong = fault || !self->post.url ? fault : s_find_wrong (self, file);
    if (wrong)
        stint_program_usage ("stint-worker", wrong);
    free (fault);
    return !wrong;
}

bool
worker_post_prepare (worker_options_t *self)
{
    if (!self->post.url || self->pool.launch)
        return true;
    char *fault = post_check (self->post.url);
    if (!fault)
        fault = s_take_secret (self,
                               stint_config_text (self->config, "worker/post-secret-file"));
    if (!fault)
        return true;
    fprintf (stderr, "stint-worker: %s\n", fault);
    free (fault);
    return false;
}
