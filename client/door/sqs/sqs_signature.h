//  sqs_signature: checks signatures of version 4
//  SPDX-License-Identifier: MPL-2.0
//
//  A client signs the method, the address, some headers and the body of a request with an
//  HMAC, whose key follows from its secret, the day, the region and the service. It sends
//
//      Authorization: AWS4-HMAC-SHA256 Credential=KEY/20261225/us-east-1/sqs/aws4_request,
//                     SignedHeaders=host;x-amz-date, Signature=HEX
//
//  The method is that of "Create a signed AWS API request" in the user guide of AWS IAM.

#ifndef CLIENT_SQS_SIGNATURE_H
#define CLIENT_SQS_SIGNATURE_H

#include "client/door/sqs/sqs_fault.h"
#include "client/door/sqs/sqs_text.h"

#define SQS_SCHEME "AWS4-HMAC-SHA256"  //  First word of the header Authorization
#define SQS_REGION_SIZE 33             //  Size of the name of a region, with its null
#define SQS_HEADERS_MAX 100            //  Most headers of a request
#define SQS_SKEW_S 900  //  Largest difference between the clocks of client and door

typedef struct {
    const char *name;   //  Name of the header, in any case
    const char *value;  //  Its value
} sqs_header_t;

//  The method, the target and the headers of a request. Everything is borrowed.

typedef struct {
    const char *method;           //  Method of HTTP
    const char *target;           //  Path and query, as they were sent
    const sqs_header_t *headers;  //  Headers, in their order
    size_t count;                 //  Number of the headers
} sqs_head_t;

//  The parts of the header Authorization. The bytes belong to the header.

typedef struct {
    stint_bytes_t key;              //  Access key id
    stint_bytes_t day;              //  Day of the signature, as 20261225
    char region [SQS_REGION_SIZE];  //  Region; letters, digits, - and _
    stint_bytes_t service;          //  Service
    stint_bytes_t names;            //  Names of the signed headers, between semicolons
    stint_bytes_t signature;        //  The signature in hexadecimal digits
} sqs_signature_t;

//  Returns the value of the first header with this name, or null.
const char *sqs_head_find (const sqs_head_t *self, const char *name);

//  Reads the header Authorization, which may be null. Returns false, with an error in
//  `fault`, if it is missing or has another form.
bool sqs_signature_read (sqs_signature_t *self, const char *header, sqs_fault_t *fault);

//  Checks all that needs neither secret nor body: the time, the service, and that the
//  headers which select the door and the call are signed. `wall_s` is the time in seconds
//  since 1970.
bool sqs_signature_admit (const sqs_signature_t *self, const sqs_head_t *head,
                          int64_t wall_s, sqs_fault_t *fault);

//  Computes the signature of a request that was admitted.
void sqs_signature_compute (const sqs_signature_t *self, const sqs_head_t *head,
                            stint_bytes_t body, const char *secret,
                            char digits [SQS_SHA256_SIZE]);

//  Returns true if the client has sent this signature. The time that the comparison takes
//  does not depend on the signatures.
bool sqs_signature_check (const sqs_signature_t *self, const sqs_head_t *head,
                          stint_bytes_t body, const char *secret, sqs_fault_t *fault);

#endif
