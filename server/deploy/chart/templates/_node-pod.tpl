{{/* The template of the nodes' pods. */}}
{{- define "cairn.nodePod" -}}
{{- $name := include "cairn.name" . }}
{{- $labels := include "cairn.labels" (list . "node") }}
{{- $zone := "topology.kubernetes.io/zone" }}
{{- if and .Values.zones (semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version) }}
{{- fail (print "zones needs Kubernetes 1.35. Before that, set spreadOver=" $zone ".") }}
{{- end }}
{{- $host := print "$(POD)." (include "cairn.domain" .) -}}
metadata:
  labels: {{ include "cairn.podLabels" (list . "node") }}
  annotations: {{ merge (dict "checksum/settings" (include "cairn.settings" . | sha256sum)) .Values.podAnnotations | include "cairn.strings" }}
spec:
  {{- include "cairn.pod" . | nindent 2 }}
  serviceAccountName: {{ .Values.serviceAccountName | default "default" | quote }}
  {{- if .Values.zones }}
  topologySpreadConstraints:
    - {topologyKey: {{ $zone }}, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $labels }}}}
    # The members must be spread, or one zone could take their majority with it.
    - topologyKey: {{ $zone }}
      maxSkew: 1
      whenUnsatisfiable: DoNotSchedule
      labelSelector:
        matchLabels: {{ $labels }}
        matchExpressions:
          - {key: apps.kubernetes.io/pod-index, operator: In, values: {{ untilStep 1 (int (add1 .Values.members)) 1 | toStrings | toJson }}}
  {{- end }}
  {{- with .Values.spreadOver }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: {{ quote . }}, labelSelector: {matchLabels: {{ $labels }}}}
  {{- end }}
  containers:
    - name: cairn
      {{- include "cairn.container" . | nindent 6 }}
      args: [start, --config, /etc/cairn/settings/cairn.yaml]
      env:
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: CAIRN_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
        - {name: CAIRN_ADVERTISE, value: "{{ $host }}:7400"}
        - {name: CAIRN_PEER_LISTEN, value: "{{ $host }}:7401"}
        {{- if or .Values.zones (eq (toString .Values.spreadOver) $zone) }}
        - {name: CAIRN_CLUSTER_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ $zone }}']"}}}
        {{- end }}
        # For commands under `kubectl exec`.
        - {name: CAIRN_ENDPOINTS, value: "{{ $host }}:7400"}
        {{- include "cairn.callAsNode" . | nindent 8 }}
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
      ports:
        - {name: client, containerPort: 7400}
        - {name: peer, containerPort: 7401}
        - {name: metadata, containerPort: 7402}
        - {name: metrics, containerPort: 7480}
      startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, failureThreshold: 900}
      livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
      # Not /servez: this probe also paces rolling updates and evictions. It fails whenever /servez does.
      readinessProbe: {httpGet: {path: "/readyz?strict", port: metrics}, periodSeconds: 2, timeoutSeconds: 2}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/cairn}
        - {name: tmp, mountPath: /tmp}
        - {name: settings, mountPath: /etc/cairn/settings}
        {{- if .Values.tlsSecret }}
        - {name: tls, mountPath: /etc/cairn/tls}
        {{- end }}
        {{- if .Values.accessSecret }}
        - {name: access, mountPath: /etc/cairn/access}
        {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    - {name: settings, configMap: {name: {{ $name }}}}
    {{- with .Values.tlsSecret }}
    - {name: tls, secret: {secretName: {{ quote . }}}}
    {{- end }}
    {{- with .Values.accessSecret }}
    - {name: access, secret: {secretName: {{ quote . }}}}
    {{- end }}
{{- end }}
