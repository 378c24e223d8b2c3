//  stint_key_news: which brokers of a cluster have the last changes of its keys
//  SPDX-License-Identifier: MPL-2.0
//
//  A broker of a cluster writes this file into its folder of keys, and `stint key` reads it
//  there, because it may have no key to ask the broker. The file has a line for each
//  broker, with the number of the last change that it has, and one for each of the last
//  changes.

#ifndef STINT_KEY_NEWS_H
#define STINT_KEY_NEWS_H

#include "common/net/stint_key.h"

#define STINT_KEY_NEWS "cluster.news"  //  Name of the file
#define STINT_KEY_NEWS_BROKERS 7       //  Most brokers in it
#define STINT_KEY_NEWS_CHANGES 64      //  Most changes in it

typedef struct {
    char address [STINT_ENDPOINT_MAX + 1];  //  Address of the broker in the cluster
    uint64_t change;                        //  Last change that it has; 0: none, or unknown
} stint_key_broker_t;

typedef struct {
    bool revoked;                      //  The public half was revoked; false: it is valid
    uint64_t number;                   //  Number of the change
    char public_key [STINT_KEY_SIZE];  //  Public half
} stint_key_change_t;

typedef struct {
    stint_key_broker_t brokers [STINT_KEY_NEWS_BROKERS];
    size_t broker_count;
    stint_key_change_t changes [STINT_KEY_NEWS_CHANGES];
    size_t change_count;
    int64_t written_at;  //  Last time that the broker wrote it, in seconds since 1970
    char why [256];      //  Why the brokers do not share their keys; "": they do
} stint_key_news_t;

//  Writes the file. A broker that runs does so several times a second.
void stint_key_news_write (const stint_key_news_t *self, const char *folder);

//  Reads the file. Returns false if there is none: the folder is not of a cluster's broker.
bool stint_key_news_read (stint_key_news_t *self, const char *folder);

//  Returns the number of the last change that has made a public half valid or revoked; 0:
//  not known.
uint64_t stint_key_news_find (const stint_key_news_t *self, const char *public_key,
                              bool revoked);

//  Returns how many brokers have a change, and writes the addresses of the others,
//  separated by commas.
size_t stint_key_news_have (const stint_key_news_t *self, uint64_t change, char *others,
                            size_t others_size);

//  Removes the file: the broker of this folder belongs to no cluster.
void stint_key_news_remove (const char *folder);

#endif
