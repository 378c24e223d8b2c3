"""The functions of the benchmark as an app of stint, and its worker."""
#  SPDX-License-Identifier: MPL-2.0
import os

import marks
import stint

GROUP = os.environ["BENCH_GROUP"]
app = stint.App(GROUP, typed=True) if "typed" in GROUP else stint.App(GROUP)
mark = app.function(marks.mark)


@app.function
def echo(number: int) -> int:
    return number


if __name__ == "__main__":
    app.serve(slots=4)
