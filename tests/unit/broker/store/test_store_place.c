//  test_store_place: stores on network file systems, and stores created on other machines
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_lmdb_check.h"
#include "broker/store/store_network.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

static long s_page_size;  //  Simulated page size of the machine; 0: the real one

//  Replaces the sysconf function of the C library. LMDB takes the page size of a new file
//  from it.

__attribute__ ((visibility ("default"))) long
sysconf (int name)
{
    static long (*next) (int);
    if (name == _SC_PAGESIZE && s_page_size > 0)
        return s_page_size;
    if (!next)
        *(void **) &next = dlsym (RTLD_NEXT, "sysconf");
    return next (name);
}

Test (store_place, a_network_file_system_is_known_by_its_number)
{
    cr_assert_str_eq (store_network_name (0x6969), "NFS");
    cr_assert_str_eq (store_network_name (0xff534d42), "CIFS");
    cr_assert_null (store_network_name (0xef53));
    cr_assert_null (store_network ("/proc"));
    cr_assert_null (store_network ("/there/is/no/such/directory"));
}

//  Creates a store as on a machine with the given page size, and uses this store on the
//  test machine.

static void
s_move_here (long page_size)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    self->size_max = 100000;
    s_page_size = page_size;
    store_fixture_open (self);
    for (int count = 0; count < 300; count++)
        store_fixture_append (self);
    cr_assert (store_fixture_wait (self, self->last));
    store_fixture_trim (self, 40);
    store_fixture_close (self);
    s_page_size = 0;

    int file = open (store_fixture_file (self, "data.mdb"), O_RDONLY);
    cr_assert_eq (lmdb_page_size (file), (size_t) page_size);
    close (file);
    for (int life = 0; life < 3; life++) {
        store_fixture_open (self);
        cr_assert_eq (store_fixture_replay (self), self->last);
        for (int count = 0; count < 20; count++)
            store_fixture_append (self);
        cr_assert (store_fixture_wait (self, self->last));
        store_fixture_close (self);
    }
    store_fixture_destroy (&self);
}

Test (store_place, a_store_of_a_machine_with_larger_pages_opens)
{
    s_move_here (16384);
    s_move_here (32768);
}

//  The check of a damaged store must use the page size with which the store was created;
//  otherwise it would find no page headers.

Test (store_place, damage_to_a_store_with_larger_pages_is_found)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    s_page_size = 16384;
    store_fixture_open (self);
    for (int count = 0; count < 50; count++)
        store_fixture_append (self);
    cr_assert (store_fixture_wait (self, self->last));
    store_fixture_close (self);
    s_page_size = 0;

    char fault [128];
    cr_assert_eq (lmdb_check (self->directory, fault, sizeof fault), 0, "%s", fault);
    int file = open (store_fixture_file (self, "data.mdb"), O_RDWR);
    static const uint8_t zeros [16384];
    for (off_t page = 2; page < 12; page++)
        cr_assert_eq (pwrite (file, zeros, sizeof zeros, page * 16384), 16384);
    close (file);
    cr_assert_eq (lmdb_check (self->directory, fault, sizeof fault), -1);
    store_fixture_destroy (&self);
}
