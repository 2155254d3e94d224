{{- $name := include "cairn.name" . }}
{{- $labels := include "cairn.labels" (list . "node") }}
{{- $host := print "$(POD)." (include "cairn.domain" .) -}}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}, labels: {{ $labels }}}
data:
  cairn.yaml: |
    {{- include "cairn.settings" . | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}, labels: {{ $labels }}}
spec:
  replicas: {{ int .Values.nodes }}
  ordinals: {start: 1}
  podManagementPolicy: Parallel
  serviceName: {{ $name }}-nodes
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
      annotations: {{ merge (dict "checksum/settings" (include "cairn.settings" . | sha256sum)) .Values.podAnnotations | toJson }}
    spec:
      {{- include "cairn.pod" . | nindent 6 }}
      {{- with .Values.spreadOver }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: {{ quote . }}, labelSelector: {matchLabels: {{ $labels }}}}
      {{- end }}
      containers:
        - name: cairn
          {{- include "cairn.container" . | nindent 10 }}
          args: [start, --config, /etc/cairn/settings/cairn.yaml]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: CAIRN_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: CAIRN_ADVERTISE, value: "{{ $host }}:7400"}
            - {name: CAIRN_PEER_LISTEN, value: "{{ $host }}:7401"}
            # For commands under `kubectl exec`. They call as a node, which has all rights.
            - {name: CAIRN_ENDPOINTS, value: "{{ $host }}:7400"}
            {{- if .Values.tlsSecret }}
            - {name: CAIRN_CLIENT_TLS_CA, value: /etc/cairn/tls/ca.crt}
            - {name: CAIRN_CLIENT_TLS_CERTIFICATE, value: /etc/cairn/tls/tls.crt}
            - {name: CAIRN_CLIENT_TLS_KEY, value: /etc/cairn/tls/tls.key}
            {{- end }}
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
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 2}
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
metadata: {name: {{ $name }}, labels: {{ $labels }}}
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
