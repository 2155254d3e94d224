{{/* Short enough for the labels that a StatefulSet derives from it. */}}
{{- define "cairn.name" -}}
{{ ternary .Release.Name (print .Release.Name "-cairn") (contains "cairn" .Release.Name) | trunc 45 | trimSuffix "-" }}
{{- end }}

{{/* The address of the Service for clients. */}}
{{- define "cairn.endpoint" -}}
{{ include "cairn.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:7400
{{- end }}

{{/* The domain of the nodes' own names. */}}
{{- define "cairn.domain" -}}
{{ include "cairn.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Takes the context and a component. */}}
{{- define "cairn.labels" -}}
{{ dict "app.kubernetes.io/name" "cairn" "app.kubernetes.io/instance" (first .).Release.Name "app.kubernetes.io/component" (last .) | toJson }}
{{- end }}

{{/* Takes a map. Kubernetes refuses a label or annotation that is not a string, such as that of --set port=7480. */}}
{{- define "cairn.strings" -}}
{{- $strings := dict }}
{{- range $name, $value := . }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $strings $name (toString $value) }}{{ end }}
{{- end }}
{{- toJson $strings }}
{{- end }}

{{/* Takes the context and a component. The chart's own labels win, because its selectors need them. */}}
{{- define "cairn.podLabels" -}}
{{ include "cairn.strings" (merge (include "cairn.labels" . | fromJson) ((first .).Values.podLabels | default dict)) }}
{{- end }}

{{- define "cairn.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ include "cairn.strings" .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- /* The reused values of an earlier chart lack podSecurityContext. */}}
{{- $earlier := dict "runAsNonRoot" true "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001
  "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{ .Values.podSecurityContext | default $earlier | toJson }}
{{- end }}

{{- define "cairn.container" -}}
image: {{ required "Set image to your build of deploy/Dockerfile." .Values.image | quote }}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{/* Takes a size and a className. */}}
{{- define "cairn.claim" -}}
volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      {{- include "cairn.claimSpec" . | nindent 6 }}
{{- end }}

{{- define "cairn.claimSpec" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ quote .size }}}}
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* Not empty if no node and no backup may run. */}}
{{- define "cairn.stopped" -}}
{{ if or .Values.stopped (.Values.rescue).prepare }}true{{ end }}
{{- end }}

{{/* Not empty if an upgrade restarts the nodes. The reused values of an earlier chart lack rollingUpdate. */}}
{{- define "cairn.rolls" -}}
{{ if ne (toString .Values.rollingUpdate) "false" }}true{{ end }}
{{- end }}

{{/* The variables with which commands call as a node, which has all rights. */}}
{{- define "cairn.callAsNode" -}}
{{- if .Values.tlsSecret -}}
- {name: CAIRN_CLIENT_TLS_CA, value: /etc/cairn/tls/ca.crt}
- {name: CAIRN_CLIENT_TLS_CERTIFICATE, value: /etc/cairn/tls/tls.crt}
- {name: CAIRN_CLIENT_TLS_KEY, value: /etc/cairn/tls/tls.key}
{{- end }}
{{- end }}

{{/* The configuration file. What differs between the nodes is in their variables. */}}
{{- define "cairn.settings" -}}
{{- $v := .Values }}
{{- if not (has (int $v.members) (list 1 3 5)) }}{{ fail "members must be 1, 3 or 5." }}{{ end }}
{{- if lt (int $v.nodes) (int $v.members) }}{{ fail "nodes must not be less than members." }}{{ end }}
{{- if not (or $v.tlsSecret $v.insecure) }}{{ fail "Set tlsSecret and accessSecret, or insecure=true." }}{{ end }}
{{- if and $v.accessSecret $v.insecure }}{{ fail "accessSecret needs tlsSecret, and excludes insecure=true." }}{{ end }}
{{- $more := $v.settings | default dict }}
{{- if not (or $v.accessSecret $v.insecure (get $more "tls.client-ca") (dig "tls" "client-ca" "" $more)) }}
{{- fail "TLS alone keeps nobody out: set accessSecret, or insecure=true if every caller may do everything." }}
{{- end -}}
cluster.name: {{ include "cairn.name" . }}.{{ .Release.Namespace }}
cluster.members:
{{- range untilStep 1 (int (add1 $v.members)) 1 }}
  - {{ . }}={{ include "cairn.name" $ }}-{{ . }}.{{ include "cairn.domain" $ }}:7401/7402
{{- end }}
{{- if $v.insecure }}
insecure: true
{{- end }}
{{- if $v.tlsSecret }}
tls.certificate: /etc/cairn/tls/tls.crt
tls.key: /etc/cairn/tls/tls.key
tls.peer-ca: /etc/cairn/tls/ca.crt
{{- end }}
{{- if $v.accessSecret }}
access.file: /etc/cairn/access/access.yaml
{{- end }}
{{- range $name, $value := $v.settings }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
