//  remote_xml: reads the answers of S3 servers
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_REMOTE_XML_H
#define WORKER_REMOTE_XML_H

#include <stdbool.h>
#include <stddef.h>

//  Receives an element at its end: its name without a namespace, and the text in it. An
//  element that contains others has an empty text.
typedef void (remote_element_fn) (void *argument, const char *name, const char *text);

//  Reads a document. Returns false if it is not well-formed, nested deeper than 16
//  elements, or defines entities.
bool remote_xml_read (const char *text, size_t size, remote_element_fn *take,
                      void *argument);

#endif
