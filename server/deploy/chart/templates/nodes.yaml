{{- $mistakes := include "cairn.mistakes" . }}
{{- if and $mistakes .Release.IsInstall }}{{ fail (print $mistakes " `helm show values` lists the values.") }}{{ end }}
{{- $name := include "cairn.name" . }}
{{- $labels := include "cairn.labels" (list . "node") }}
{{- $pod := include "cairn.nodePod" . }}
{{- $checksum := fromYaml $pod | toJson | sha256sum }}
{{- /* A rolling update ignores the disruption budget, and would take a second pod while one is down. */}}
{{- if and .Release.IsUpgrade (include "cairn.rolls" .) (not (include "cairn.stopped" .)) }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $changes := ne $checksum (dig "annotations" "checksum/pod" "" .metadata) }}
{{- $resumes := and (eq .spec.updateStrategy.type "OnDelete") (lt (int .status.updatedReplicas) (int .status.replicas)) }}
{{- if and (or $changes $resumes) (lt (int .status.readyReplicas) (int .spec.replicas)) }}
{{- fail (printf "A node is down and this upgrade would restart pods: add --set rollingUpdate=false (with Helm 4 also --server-side=false), then run `deploy/restart-pods %s %s`." $.Release.Namespace $name) }}
{{- end }}
{{- end }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}, labels: {{ $labels }}}
data:
  cairn.yaml: |
    {{- include "cairn.settings" . | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}, labels: {{ $labels }}, annotations: {checksum/pod: {{ quote $checksum }}}}
spec:
  replicas: {{ if include "cairn.stopped" . }}0{{ else }}{{ int .Values.nodes }}{{ end }}
  ordinals: {start: 1}
  podManagementPolicy: Parallel
  {{- if include "cairn.rolls" . }}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- else }}
  # Only a client-side upgrade removes a rollingUpdate that Kubernetes has filled in.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- end }}
  serviceName: {{ $name }}-nodes
  selector: {matchLabels: {{ $labels }}}
  template:
    {{- $pod | nindent 4 }}
  {{- include "cairn.claim" .Values.storage | nindent 2 }}
---
# Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-nodes, labels: {{ $labels }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports:
    - {name: client, port: 7400}
    - {name: peer, port: 7401}
    - {name: metadata, port: 7402}
    - {name: metrics, port: 7480}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{ include "cairn.strings" . }}
  {{- end }}
spec:
  type: {{ .Values.serviceType }}
  selector: {{ $labels }}
  ports: [{name: client, port: 7400}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}, labels: {{ $labels }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
