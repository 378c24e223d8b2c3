#!/bin/sh
#  trip: books a room and a car, and frees the room if there is no car
#  SPDX-License-Identifier: MPL-2.0
set -e
#  The number of the trip is the key by which a hotel recognizes a repeated booking
room=$(stint step room -- ./book room "$1")
car=$(stint step car -- ./book car "$1")  # prints "none" if there is none
if [ "$car" = none ]; then
    stint step free -- ./free room "$1"
else
    echo "$room $car"
fi
