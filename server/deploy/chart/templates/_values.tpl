{{/*
A sentence for each value that would be ignored or misread. A values.schema.json would also refuse the upgrade of a
release that has such a value. `global` and `enabled` come from a parent chart.
*/}}
{{- define "cairn.mistakes" -}}
{{- $storage := dict "size" "" "className" "" }}
{{- $known := dict "global" "" "enabled" "" "insecure" false "stopped" false "zones" false "storage" $storage }}
{{- range list "image" "imagePullSecrets" "nodes" "members" "rollingUpdate" "tlsSecret" "accessSecret" "settings" "env"
  "resources" "spreadOver" "serviceAccountName" "nodeSelector" "tolerations" "priorityClassName" "podLabels"
  "podAnnotations" "podSecurityContext" "serviceType" "serviceAnnotations" "clusterDomain" }}
{{- $_ := set $known . "" }}
{{- end }}
{{- $_ := set $known "backup" (dict "enabled" false "target" "" "storage" $storage "args" "" "tokenSecret" ""
  "envSecret" "" "serviceAccountName" "" "resources" "") }}
{{- $_ = set $known "rescue" (dict "enabled" false "claims" "" "prepare" false) }}
{{- include "cairn.mistakesIn" (list .Values $known "") | trim }}
{{- end }}

{{/* Takes values, the known ones (a map for a group, false for a switch), and the path to both. */}}
{{- define "cairn.mistakesIn" -}}
{{- $known := index . 1 }}
{{- $path := index . 2 }}
{{- range $name, $value := first . }}
{{- if kindIs "invalid" $value }}
{{- else if not (hasKey $known $name) }}
The chart has no value {{ $path }}{{ $name }}.
{{- else if and (kindIs "map" (index $known $name)) (kindIs "map" $value) }}
{{- include "cairn.mistakesIn" (list $value (index $known $name) (print $path $name ".")) }}
{{- else if and (kindIs "bool" (index $known $name)) $value (ne (toString $value) "true") }}
{{ $path }}{{ $name }} is {{ quote $value }}, which counts as true: write true or false without quotes.
{{- end }}
{{- end }}
{{- end }}
