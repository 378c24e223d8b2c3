{{- /*
Refuses the mistakes that values.schema.json cannot find or explain.
SPDX-License-Identifier: MPL-2.0
*/}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" (include "stint.name" .)) }}
  {{- $what := .Values.fullnameOverride | empty | ternary "the release's name" "fullnameOverride" }}
  {{- fail (print $what " becomes a host name: use at most 40 of a-z 0-9 -, and begin with a letter") }}
{{- end }}

{{- $names := list }}
{{- range .Values.pools }}
  {{- if has .name $names }}
    {{- fail (printf "pool %s: two pools have this name; rename one, and set its group" .name) }}
  {{- end }}
  {{- $names = append $names .name }}
  {{- if ne (len (pick . "exec" "coproc" "command")) 1 }}
    {{- fail (printf "pool %s: give exactly one of exec, coproc and command" .name) }}
  {{- end }}
  {{- if gt (int .min) (int .max) }}
    {{- fail (printf "pool %s: min is %v, so max must be at least that" .name .min) }}
  {{- end }}
{{- end }}
