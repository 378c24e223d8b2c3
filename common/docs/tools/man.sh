#!/bin/sh
#  Converts the pages of the manual from Markdown to man pages, with lowdown.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: common/docs/tools/man.sh DIRECTORY VERSION DATE PAGE...
#
#  The first line of a page gives the name and the summary of its man page:
#
#      <!-- man stint-pools.7: run, scale and deploy workers -->

set -eu
to=$1 version=$2 date=$3
shift 3
mkdir -p "$to"

#  lowdown 1 lays out definition lists with negative spacing, which fails at page breaks.
repair_lists ()
{
    sed -zE 's/\.LP\n([^\n]*)\n\.if n \\\n([^\n]*\n){3}\.IP "" 5n/.TP\n\1/g'
}

for page; do
    name=$(sed -n '1s/^<!-- man \([a-z-]*\.[1378]\): .* -->$/\1/p' "$page")
    if [ -z "$name" ]; then
        echo "$page:1: expected <!-- man NAME.SECTION: SUMMARY -->" >&2
        exit 1
    fi
    markdown=$(awk -f "${0%/*}/man.awk" "$page")
    roff=$(printf '%s\n' "$markdown" | lowdown -s -Tman --out-no-smarty --parse-no-super \
        --parse-no-intraemph --parse-no-autolink -M "section=${name#*.}" -M "date=$date" \
        -M "title=$(echo "${name%.*}" | tr '[:lower:]' '[:upper:]')" \
        -M "source=stint $version" -M 'volume=stint manual')

    #  Commands must survive copy and paste: no hyphenation, and ASCII hyphens and quotes.
    #  Code is bold, because terminals have only one font.
    printf '%s\n' "$roff" | sed -E \
        -e '/^\.S[HS]$/ { N; s/\n/ /; }' \
        -e 's/^\.TH .*/&\n.nh\n.ad l\n.ds AD l\n.nr HY 0/' \
        -e 's/\\f(C|\(C[RBI])/\\fB/g' \
        -e "/^\\./! { s/\\\\?-/\\\\-/g; s/'/\\\\(aq/g; }" \
        -e 's/^\.EX$/.RS 2\n&/' -e 's/^\.EE$/&\n.RE/' |
        repair_lists > "$to/$name"
done
