//  top_draw: draws a frame of stint top as lines
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TOP_DRAW_H
#define CLIENT_TOP_DRAW_H

#include "client/cli/top/top_state.h"

//  Receives the lines of a frame, which may contain attributes (top_screen.h).

typedef struct {
    size_t width;   //  Width in characters
    size_t height;  //  Number of lines; 0: no limit, and no lines about keys
    void (*add) (void *context, const char *line);  //  Takes the next line
    void (*end) (void *context, const char *line);  //  Takes the last line of the paper;
                                                    //  not called if there is no limit
    void *context;                                  //  First argument of `add`
} top_paper_t;

//  Draws the state, from the top to the bottom of the paper. Scrolls so that the selected
//  row is visible.
void top_draw (top_state_t *state, const top_paper_t *paper);

#endif
