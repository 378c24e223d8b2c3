"""The functions of the benchmark as an app of stint, and its worker."""
#  SPDX-License-Identifier: MPL-2.0
import os

import marks
import stint

app = stint.App(os.environ["BENCH_GROUP"])
mark = app.function(marks.mark)


@app.function
def echo(number: int) -> int:
    return number


if __name__ == "__main__":
    app.serve(slots=4)
