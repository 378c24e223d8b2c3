//  stint_note: the lines in which stint-data map tells stint mapreduce about its input
//  SPDX-License-Identifier: MPL-2.0
//
//  A step that succeeds ends its standard error with these lines. Older clients ignore
//  them, and older workers write none.

#ifndef STINT_NOTE_H
#define STINT_NOTE_H

//  Begins a warning for the user.
#define STINT_NOTE_WARNING "stint-data: warning: "

//  Begins a line with the location of a file and the names in its header, separated by
//  tabs.
#define STINT_NOTE_HEADER "stint-data: header: "

//  The variable with which a client asks for these headers.
#define STINT_NOTE_HEADERS "STINT_MAP_HEADERS"

#endif
