//  launch_line: tells whether a launch command becomes the worker itself
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/launch_line.h"
#include "common/containers/stint_memory.h"
#include <elf.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wordexp.h>

#define BLANKS " \t"
#define SYMBOL "stint_worker_new"

//  In a pipeline and in the background, exec replaces only a subshell.

static bool
s_has_subshell (const char *line)
{
    for (const char *at = line; (at = strpbrk (at, "|&")); at++) {
        if (at == line || !strchr ("<>", at [-1]))
            return true;
    }
    return false;
}

//  Returns the first word of a text as a shell expands it, or null. The caller frees it. A
//  blank within quotes leaves the text before it incomplete, so the next blank is tried.

static char *
s_first_word (const char *text)
{
    wordexp_t words;
    int error = WRDE_SYNTAX;
    for (size_t size = 0; error == WRDE_SYNTAX && text [size];) {
        size += 1 + strcspn (text + size + 1, BLANKS);
        char *part = stint_format ("%.*s", (int) size, text);
        error = wordexp (part, &words, WRDE_NOCMD);
        free (part);
    }
    if (error)
        return NULL;
    char *word = words.we_wordc > 0 ? stint_copy (words.we_wordv [0]) : NULL;
    wordfree (&words);
    return word;
}

//  Returns true for a name, with or without a version, as in "python3.13t".

static bool
s_is_named (const char *program, const char *name)
{
    const char *slash = strrchr (program, '/');
    const char *file = slash ? slash + 1 : program;
    size_t size = strlen (name);
    return strncmp (file, name, size) == 0
           && !file [size + strspn (file + size, "0123456789.t")];
}

//  Opens the file that a shell would run for a program. Returns -1 if there is none.

static int
s_open_program (const char *program)
{
    const char *folders = strchr (program, '/') ? NULL : getenv ("PATH");
    if (!folders)
        return open (program, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    for (;; folders++) {
        int size = (int) strcspn (folders, ":");
        char *path = stint_format ("%.*s%s/%s", size, folders, size ? "" : ".", program);
        bool found = access (path, X_OK) == 0;
        int file = found ? open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
        free (path);
        folders += size;
        if (found || !*folders)
            return file;
    }
}

static bool
s_uses_library (const char *program)
{
    struct stat status;
    int file = s_open_program (program);
    if (file < 0)
        return false;
    size_t size = fstat (file, &status) == 0 ? (size_t) status.st_size : 0;
    void *bytes =
        size > SELFMAG ? mmap (NULL, size, PROT_READ, MAP_PRIVATE, file, 0) : MAP_FAILED;
    close (file);
    if (bytes == MAP_FAILED)
        return false;
    bool uses =
        memcmp (bytes, ELFMAG, SELFMAG) == 0 && memmem (bytes, size, SYMBOL, sizeof SYMBOL);
    munmap (bytes, size);
    return uses;
}

bool
launch_line_is_worker (const char *line)
{
    static const char *const names [] = {"python", "node", "nodejs", "stint-node",
                                         "stint-worker"};
    line += strspn (line, BLANKS "\n");
    size_t size = strcspn (line, BLANKS);
    if (size != strlen ("exec") || strncmp (line, "exec", size) != 0
        || strstr (line, "STINT_LAUNCH") || s_has_subshell (line))
        return false;
    char *program = s_first_word (line + size + strspn (line + size, BLANKS));
    bool named = false;
    for (size_t at = 0; program && at < sizeof names / sizeof names [0]; at++)
        named |= s_is_named (program, names [at]);
    bool is_worker = named || (program && s_uses_library (program));
    free (program);
    return is_worker;
}
