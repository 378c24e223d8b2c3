//  remote_key: the credentials of this machine for S3 servers
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_key.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/text/stint_text.h"

//  A setting that is read from a section of a file.

typedef struct {
    const char *name;  //  Name in the file
    char *value;       //  Receives the value
    size_t size;       //  Bytes of `value`
} s_setting_t;

//  Copies a value from the environment. Returns false if it is missing or empty.

static bool
s_get (const char *name, char *value, size_t size)
{
    const char *found = getenv (name);
    if (!found || !*found)
        return false;
    snprintf (value, size, "%s", found);
    return true;
}

//  Removes the blanks around a text.

static char *
s_trim (char *text)
{
    text += strspn (text, " \t\r\n");
    size_t size = strlen (text);
    while (size > 0 && strchr (" \t\r\n", text [size - 1]))
        text [--size] = '\0';
    return text;
}

static void
s_set (const s_setting_t *settings, char *line)
{
    char *value = strchr (line, '=');
    if (!value)
        return;
    *value++ = '\0';
    for (const s_setting_t *at = settings; at->name; at++) {
        if (strcmp (s_trim (line), at->name) == 0)
            snprintf (at->value, at->size, "%s", s_trim (value));
    }
}

//  Reads the settings of one section of an INI file. Returns false if there is none.

static bool
s_read_section (const char *path, const char *section, const s_setting_t *settings)
{
    FILE *file = fopen (path, "re");
    if (!file)
        return false;
    char *line = NULL;
    size_t room = 0;
    bool inside = false;
    bool found = false;
    while (getline (&line, &room, file) > 0) {
        size_t mark;
        stint_text_form (stint_bytes_of (line), true, &mark);
        char *text = s_trim (line + mark);
        char *end = *text == '[' ? strchr (text, ']') : NULL;
        if (end) {
            *end = '\0';
            inside = strcmp (s_trim (text + 1), section) == 0;
            found = found || inside;
        }
        else if (inside && *text != '#' && *text != ';')
            s_set (settings, text);
    }
    free (line);
    fclose (file);
    return found;
}

//  Writes the path of a file of Amazon's tools, which a variable may replace.

static void
s_path (const char *variable, const char *name, char *path, size_t size)
{
    const char *home = getenv ("HOME");
    if (!s_get (variable, path, size))
        snprintf (path, size, "%s/.aws/%s", home ? home : "", name);
}

//  Reads the settings of a profile from ~/.aws/config, where the names of sections begin
//  with "profile ", except for the default one. Returns false if there is no such section.

static bool
s_read_config (const char *profile, const s_setting_t *settings)
{
    char path [4096];
    char section [300];
    s_path ("AWS_CONFIG_FILE", "config", path, sizeof path);
    snprintf (section, sizeof section, "profile %s", profile);
    return s_read_section (path, section, settings)
           || (strcmp (profile, "default") == 0
               && s_read_section (path, profile, settings));
}

static bool
s_read_credentials (const char *profile, const s_setting_t *settings)
{
    char path [4096];
    s_path ("AWS_SHARED_CREDENTIALS_FILE", "credentials", path, sizeof path);
    return s_read_section (path, profile, settings);
}

//  Reads where the server is. Both files may tell it.

static void
s_read_place (remote_key_t *key, const char *profile)
{
    const s_setting_t settings [] = {{"region", key->region, sizeof key->region},
                                     {"endpoint_url", key->endpoint, sizeof key->endpoint},
                                     {0}};
    s_read_config (profile, settings);
    s_read_credentials (profile, settings);
    if (!s_get ("AWS_REGION", key->region, sizeof key->region)
        && !s_get ("AWS_DEFAULT_REGION", key->region, sizeof key->region)
        && !key->region [0])
        snprintf (key->region, sizeof key->region, "us-east-1");
    if (!s_get ("AWS_ENDPOINT_URL_S3", key->endpoint, sizeof key->endpoint))
        s_get ("AWS_ENDPOINT_URL", key->endpoint, sizeof key->endpoint);
}

//  Returns true if a profile has no key because its tools ask somebody else for one.

static bool
s_has_other_way (const char *profile)
{
    char value [64] = "";
    const s_setting_t settings [] = {
        {"role_arn", value, sizeof value},      {"credential_process", value, sizeof value},
        {"sso_session", value, sizeof value},   {"sso_start_url", value, sizeof value},
        {"login_session", value, sizeof value}, {0}};
    s_read_config (profile, settings);
    s_read_credentials (profile, settings);
    return value [0] != '\0';
}

static const char *
s_read_secret (remote_key_t *key, const char *profile)
{
    const s_setting_t settings [] = {
        {"aws_access_key_id", key->name, sizeof key->name},
        {"aws_secret_access_key", key->secret, sizeof key->secret},
        {"aws_session_token", key->token, sizeof key->token},
        {0}};
    if (s_get ("AWS_ACCESS_KEY_ID", key->name, sizeof key->name)) {
        s_get ("AWS_SESSION_TOKEN", key->token, sizeof key->token);
        return s_get ("AWS_SECRET_ACCESS_KEY", key->secret, sizeof key->secret)
                   ? NULL
                   : "AWS_ACCESS_KEY_ID is set, but not AWS_SECRET_ACCESS_KEY";
    }
    bool found = s_read_credentials (profile, settings);
    if (!key->name [0] && !key->secret [0])
        found |= s_read_config (profile, settings);
    if (!found && strcmp (profile, "default") != 0)
        return "neither ~/.aws/credentials nor ~/.aws/config has a section for "
               "$AWS_PROFILE";
    if (!key->name [0] != !key->secret [0])
        return "the profile has only half of the key: it needs aws_access_key_id and "
               "aws_secret_access_key in ~/.aws/credentials or ~/.aws/config";
    key->elsewhere = !key->name [0] && s_has_other_way (profile);
    return NULL;
}

//  Writes the URL of Amazon's server in a region. Regions that are separate from the others
//  have a domain of their own.

static void
s_write_endpoint (remote_key_t *key)
{
    static const char *const domains [][2] = {
        {"cn-", "amazonaws.com.cn"},    {"eusc-", "amazonaws.eu"},
        {"us-iso-", "c2s.ic.gov"},      {"us-isob-", "sc2s.sgov.gov"},
        {"us-isof-", "csp.hci.ic.gov"}, {"eu-isoe-", "cloud.adc-e.uk"}};
    const char *domain = "amazonaws.com";
    for (size_t at = 0; at < sizeof domains / sizeof *domains; at++) {
        if (strncmp (key->region, domains [at][0], strlen (domains [at][0])) == 0)
            domain = domains [at][1];
    }
    snprintf (key->endpoint, sizeof key->endpoint, "https://s3.%s.%s", key->region, domain);
}

//  Every value becomes a part of a header or a URL, so it has only visible characters
//  without those that separate it from others.

static bool
s_is_word (const char *text, const char *separators)
{
    for (; *text; text++) {
        if (*text <= ' ' || *text > '~' || strchr (separators, *text))
            return false;
    }
    return true;
}

const char *
remote_key_read (remote_key_t *key)
{
    char profile [256] = "default";
    *key = (remote_key_t){0};
    if (!s_get ("AWS_PROFILE", profile, sizeof profile))
        s_get ("AWS_DEFAULT_PROFILE", profile, sizeof profile);
    const char *wrong = s_read_secret (key, profile);
    if (wrong)
        return wrong;
    s_read_place (key, profile);
    if (!s_is_word (key->region, "/:,@?#%"))
        return "the region is not valid: see AWS_REGION";
    if (!s_is_word (key->name, "/,") || !s_is_word (key->secret, "")
        || !s_is_word (key->token, ""))
        return "the access key, its secret or the session token contains a blank or a "
               "special character";
    if (!key->endpoint [0])
        s_write_endpoint (key);
    size_t size = strlen (key->endpoint);
    while (size > 0 && key->endpoint [size - 1] == '/')
        key->endpoint [--size] = '\0';
    if ((strncmp (key->endpoint, "http://", 7) != 0
         && strncmp (key->endpoint, "https://", 8) != 0)
        || !s_is_word (key->endpoint, "@?#"))
        return "AWS_ENDPOINT_URL must be like https://HOST:PORT";
    return NULL;
}
