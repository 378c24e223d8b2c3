//  store_network: recognizes directories on network file systems
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_network.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/vfs.h>

//  Type numbers from linux/magic.h, and of file systems that are not part of Linux.

static const struct {
    uint32_t type;
    const char *name;
} s_networks [] = {
    {0x6969, "NFS"},        {0xff534d42, "CIFS"},   {0xfe534d42, "SMB"},
    {0x517b, "SMB"},        {0x01021997, "9p"},     {0x00c36400, "Ceph"},
    {0x5346414f, "AFS"},    {0x6b414653, "AFS"},    {0x73757245, "Coda"},
    {0x0bd00bd0, "Lustre"}, {0x47504653, "GPFS"},   {0x19830326, "BeeGFS"},
    {0x01161970, "GFS2"},   {0x7461636f, "OCFS2"},  {0x564c, "NCP"},
    {0xaad7aaea, "PanFS"},  {0x786f4256, "vboxsf"}, {0xbacbacbc, "vmhgfs"},
};

const char *
store_network_name (unsigned long type)
{
    for (size_t index = 0; index < sizeof s_networks / sizeof s_networks [0]; index++) {
        if (s_networks [index].type == (uint32_t) type)
            return s_networks [index].name;
    }
    return NULL;
}

const char *
store_network (const char *directory)
{
    struct statfs known;
    return statfs (directory, &known) == 0
               ? store_network_name ((unsigned long) known.f_type)
               : NULL;
}
