//  data_library: loads a shared library when it is first needed
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/data_library.h"
#include "common/containers/stint_memory.h"
#include "worker/data/source/data_exit.h"

#include <dlfcn.h>

char *
data_library_open (const char *library, const char *package, const char *purpose,
                   const char *const *names, size_t count, void *functions)
{
    //  Another call returns the same library. It is never unloaded: the libraries below it
    //  do not expect that.
    void *loaded = dlopen (library, RTLD_NOW | RTLD_LOCAL);
    if (!loaded)
        return stint_format ("%s needs %s (Debian: %s): %s", purpose, library, package,
                             dlerror ());
    for (size_t at = 0; at < count; at++) {
        void *function = dlsym (loaded, names [at]);
        if (!function)
            return stint_format ("%s is too old: it has no %s", library, names [at]);
        //  ISO C has no conversion between pointers to objects and to functions.
        memcpy ((char *) functions + at * sizeof function, &function, sizeof function);
    }
    return NULL;
}

void
data_library_must (char *fault)
{
    if (!fault)
        return;
    data_fail (DATA_MISSING, "%s", fault);
    free (fault);
    exit (DATA_MISSING);
}
