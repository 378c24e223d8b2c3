//  store_lmdb_check: checks the tree of an LMDB file for damage
//  SPDX-License-Identifier: MPL-2.0
//
//  LMDB trusts its file: pages have no checksums, and a damaged page may crash the process,
//  hide blocks, or lead to used pages being overwritten. The checksums of the journal
//  protect the bytes of a block, but not the pages that lead to it. So these pages are
//  checked before LMDB opens the file: the heads, the branches and leaves of both trees,
//  the first page of each large value, and the list of free pages. The check reads about
//  one page in a hundred, and the first page of each large block, which the replay reads
//  next anyway.

#ifndef BROKER_STORE_LMDB_CHECK_H
#define BROKER_STORE_LMDB_CHECK_H

#include "common/stint.h"

//  Checks DIRECTORY/data.mdb, to which no process may write. Returns 0 when it is intact,
//  empty or missing, errno when it cannot be read, or -1 with a few words in `fault` that
//  name the damaged page. Returns 0 for a file that does not begin like an LMDB file: LMDB
//  reports that itself.
int lmdb_check (const char *directory, char *fault, size_t fault_size);

//  Returns true when these bytes are zeros or none, or the head of a file without any
//  transaction.
bool lmdb_check_unborn (const uint8_t *page, size_t size);

//  Returns the page size of an LMDB file, which is the page size of the machine that
//  created the file; if the file does not tell, the page size of this machine.
size_t lmdb_page_size (int file);

#endif
