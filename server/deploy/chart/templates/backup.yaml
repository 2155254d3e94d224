{{- $backup := .Values.backup }}
{{- if $backup.enabled }}
{{- if and .Values.accessSecret (not $backup.tokenSecret) }}{{ fail "With accessSecret, set backup.tokenSecret." }}{{ end }}
{{- $labels := include "cairn.labels" (list . "backup") -}}
# A StatefulSet, so that there is never a second writer, and the volume outlives the release.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ include "cairn.name" . }}-backup, labels: {{ $labels }}}
spec:
  replicas: {{ if include "cairn.stopped" . }}0{{ else }}1{{ end }}
  serviceName: {{ include "cairn.name" . }}-backup
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ include "cairn.podLabels" (list . "backup") }}}
    spec:
      {{- include "cairn.pod" . | nindent 6 }}
      serviceAccountName: {{ $backup.serviceAccountName | default "default" | quote }}
      # For a last cut.
      terminationGracePeriodSeconds: 60
      containers:
        - name: backup
          {{- include "cairn.container" . | nindent 10 }}
          args: {{ concat (list "backup" "follow" ($backup.target | default "/var/lib/cairn/backup")) $backup.args | toStrings | toJson }}
          env:
            - {name: CAIRN_ENDPOINTS, value: "{{ include "cairn.endpoint" . }}"}
            {{- if .Values.tlsSecret }}
            - {name: CAIRN_CLIENT_TLS_CA, value: /etc/cairn/tls/ca.crt}
            {{- end }}
            {{- if $backup.tokenSecret }}
            - {name: CAIRN_CLIENT_TOKEN_FILE, value: /etc/cairn/user/token}
            {{- end }}
          {{- with $backup.envSecret }}
          envFrom: [{secretRef: {name: {{ quote . }}}}]
          {{- end }}
          resources: {{ toJson $backup.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/cairn/tls}
            {{- end }}
            {{- if $backup.tokenSecret }}
            - {name: user, mountPath: /etc/cairn/user}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- with .Values.tlsSecret }}
        # Only the authority: the nodes' key would give all rights.
        - {name: tls, secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
        {{- with $backup.tokenSecret }}
        - {name: user, secret: {secretName: {{ quote . }}}}
        {{- end }}
  {{- if $backup.target }}
        - {name: data, emptyDir: {}}
  {{- else }}
  {{- include "cairn.claim" $backup.storage | nindent 2 }}
  {{- end }}
{{- end }}
