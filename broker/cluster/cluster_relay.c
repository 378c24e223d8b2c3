//  cluster_relay: passes a handover from a standby on to the leader
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_relay.h"

#include "broker/cluster/cluster_inside.h"
#include "broker/cluster/cluster_view.h"
#include "common/os/stint_log.h"

#define HANDOVER 9               //  In the place of a replica_command_t
#define FIELDS 3                 //  Elements of a request
#define VERSION 1                //  Of its format
#define SINCE RECORD_RECAP_GONE  //  Records of the first leaders that understand it

const char *
cluster_relay_handover (cluster_t *self, stint_bytes_t address)
{
    int64_t now = stint_clock_ms ();
    const char *fault = cluster_refusal (self, stint_bytes_of ("handover"), address);
    const discovery_hello_t *leader =
        discovery_hears (&self->discovery, replica_leader (self->replica), now);
    if (fault || !leader)
        return fault ? fault : "this standby does not hear the leader";
    if (leader->records < SINCE)
        return "the leader's version takes no handover from a standby; stop the leader";
    stint_writer_t out = {NULL, 0, 0};
    stint_write_array (&out, FIELDS);
    stint_write_number (&out, VERSION);
    stint_write_number (&out, HANDOVER);
    stint_write_bytes (&out, address);
    stint_bytes_t header = stint_writer_bytes (&out);
    bool sent = cluster_link_send (self->link, leader->address, false, &header, 1);
    stint_writer_clear (&out);
    return sent ? NULL : "this standby is not connected with the leader";
}

bool
cluster_take_handover (cluster_t *self, stint_bytes_t header)
{
    const stint_bytes_t operation = stint_bytes_of ("handover");
    stint_reader_t reader = stint_reader_of (header);
    if (!stint_pack_valid (header, 2 * FIELDS) || stint_read_array (&reader) != FIELDS
        || stint_read_number (&reader) != VERSION
        || stint_read_number (&reader) != HANDOVER)
        return false;
    stint_bytes_t address = stint_read_bytes (&reader);
    if (reader.bad || !cluster_leads (self))
        return !reader.bad;
    const char *fault = cluster_refusal (self, operation, address);
    if (fault) {
        stint_log (STINT_LOG_WARNING, "cluster.leading_on",
                   stint_field_bytes ("asked", address), stint_field_text ("why", fault));
        return true;
    }
    stint_log (STINT_LOG_WARNING, "cluster.yielding",
               stint_field_text ("why", "a standby has passed on a handover"),
               stint_field_bytes ("next", address));
    cluster_operate (self, operation, address);
    return true;
}
