//  stint_key_news: which brokers of a cluster have the last changes of its keys
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_key_news.h"

#include "common/containers/stint_memory.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char s_head [] =
    "#   Which brokers of the cluster have the last changes of keys. "
    "The broker writes this file.\n";

static const char *
s_path (const char *folder, char path [PATH_MAX])
{
    snprintf (path, PATH_MAX, "%s/" STINT_KEY_NEWS, folder);
    return path;
}

static char *
s_text (const stint_key_news_t *self)
{
    char *text = NULL;
    size_t size;
    FILE *stream = stint_open_text (&text, &size);
    fputs (s_head, stream);
    if (self->why [0])
        fprintf (stream, "why %s\n", self->why);
    for (size_t index = 0; index < self->broker_count; index++)
        fprintf (stream, "broker %llu %s\n",
                 (unsigned long long) self->brokers [index].change,
                 self->brokers [index].address);
    for (size_t index = 0; index < self->change_count; index++)
        fprintf (stream, "%s %llu %s\n",
                 self->changes [index].revoked ? "revoked" : "valid",
                 (unsigned long long) self->changes [index].number,
                 self->changes [index].public_key);
    if (fclose (stream) != 0)
        abort ();
    return text;
}

//  Returns true when the file has this text.

static bool
s_has (const char *path, const char *text)
{
    size_t size = strlen (text);
    char *known = stint_resize (NULL, size + 1);
    FILE *file = fopen (path, "re");
    bool same =
        file && fread (known, 1, size + 1, file) == size && memcmp (known, text, size) == 0;
    if (file)
        fclose (file);
    free (known);
    return same;
}

void
stint_key_news_write (const stint_key_news_t *self, const char *folder)
{
    char path [PATH_MAX];
    char *text = s_text (self);
    s_path (folder, path);
    //  An unchanged file gets the present time, which says that the broker runs
    if (s_has (path, text))
        utimensat (AT_FDCWD, path, NULL, 0);
    else
        stint_key_replace (path, stint_bytes_of (text));
    free (text);
}

//  Reads a line, "WORD NUMBER TEXT". Other lines, as of later versions, are ignored.

static void
s_read_line (stint_key_news_t *self, char *line)
{
    line [strcspn (line, "\n")] = '\0';
    size_t size = strcspn (line, " ");
    char *text = line + size;
    unsigned long long number = strtoull (text, &text, 10);
    text += *text == ' ';
    if (strncmp (line, "why ", 4) == 0)
        snprintf (self->why, sizeof self->why, "%.255s", line + 4);
    else if (strncmp (line, "broker ", 7) == 0
             && self->broker_count < STINT_KEY_NEWS_BROKERS) {
        stint_key_broker_t *broker = &self->brokers [self->broker_count++];
        broker->change = number;
        snprintf (broker->address, sizeof broker->address, "%s", text);
    }
    else if (strlen (text) == STINT_KEY_SIZE - 1
             && self->change_count < STINT_KEY_NEWS_CHANGES) {
        stint_key_change_t *change = &self->changes [self->change_count++];
        change->revoked = strncmp (line, "revoked ", 8) == 0;
        change->number = number;
        memcpy (change->public_key, text, sizeof change->public_key);
    }
}

bool
stint_key_news_read (stint_key_news_t *self, const char *folder)
{
    char path [PATH_MAX], line [512];
    struct stat known;
    memset (self, 0, sizeof *self);
    FILE *file = fopen (s_path (folder, path), "re");
    if (!file)
        return false;
    if (fstat (fileno (file), &known) == 0)
        self->written_at = known.st_mtim.tv_sec;
    while (fgets (line, sizeof line, file))
        s_read_line (self, line);
    fclose (file);
    return true;
}

uint64_t
stint_key_news_find (const stint_key_news_t *self, const char *public_key, bool revoked)
{
    uint64_t number = 0;
    for (size_t index = 0; index < self->change_count; index++) {
        const stint_key_change_t *change = &self->changes [index];
        if (change->revoked == revoked && change->number > number
            && strcmp (change->public_key, public_key) == 0)
            number = change->number;
    }
    return number;
}

size_t
stint_key_news_have (const stint_key_news_t *self, uint64_t change, char *others,
                     size_t others_size)
{
    size_t count = 0, used = 0;
    *others = '\0';
    for (size_t index = 0; index < self->broker_count; index++) {
        if (self->brokers [index].change >= change)
            count++;
        else if (used < others_size)
            used += (size_t) snprintf (others + used, others_size - used, "%s%s",
                                       used ? ", " : "", self->brokers [index].address);
    }
    return count;
}

void
stint_key_news_remove (const char *folder)
{
    char path [PATH_MAX];
    unlink (s_path (folder, path));
}
