//  web_page: the files of the dashboard, which are built into the program
//  SPDX-License-Identifier: MPL-2.0
//
//  A visitor gets the files in page/ as one document: it loads with one request, works
//  under any path, and never mixes files of two versions. The scripts are written as
//  modules, so that a linter can check each alone, and are joined without their `import`
//  and `export`. Therefore their top-level names must be unique, and an import cannot
//  rename.

#ifndef CLIENT_WEB_PAGE_H
#define CLIENT_WEB_PAGE_H

#include <stdio.h>

//  Writes the dashboard, with a nonce in its elements `<style>` and `<script>`.
void web_page_print (const char *nonce, FILE *file);

//  Writes the form that asks for the token, with a nonce in its element `<style>`.
void web_page_print_form (const char *nonce, FILE *file);

#endif
