//  Tests of version: the numbers and the text of stint.h
//  SPDX-License-Identifier: MPL-2.0

#include "common/stint.h"

#include <criterion/criterion.h>
#include <stdio.h>

Test (version, numbers_are_those_of_the_text)
{
    char text [32];
    snprintf (text, sizeof text, "%d.%d.%d", STINT_VERSION_MAJOR, STINT_VERSION_MINOR,
              STINT_VERSION_PATCH);
    cr_assert_str_eq (STINT_VERSION, text);
}
