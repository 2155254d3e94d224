{{- $rescue := .Values.rescue | default dict }}
{{- if or $rescue.enabled $rescue.prepare }}
{{- $name := include "cairn.name" . }}
{{- $labels := include "cairn.labels" (list . "rescue") }}
{{- $backup := .Values.backup }}
{{- $claims := $rescue.claims | default list }}
{{- if $rescue.prepare }}
{{- $claims = append $claims (print "data-" $name "-1") | uniq }}
# Node 1 finds this claim by its name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-1
  labels: {{ include "cairn.labels" (list . "node") }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  {{- include "cairn.claimSpec" .Values.storage | nindent 2 }}
---
{{- end }}
# It only waits for `kubectl exec`. A Job could run again, and restore over newer data.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}-rescue, labels: {{ $labels }}}
spec:
  serviceName: {{ $name }}-rescue
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ include "cairn.podLabels" (list . "rescue") }}}
    spec:
      {{- include "cairn.pod" . | nindent 6 }}
      serviceAccountName: {{ $backup.serviceAccountName | default "default" | quote }}
      {{- if and $backup.enabled (not (include "cairn.stopped" .)) (has (print "data-" $name "-backup-0") $claims) }}
      # Only pods of one machine can share the backup's volume.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {{ include "cairn.labels" (list . "backup") }}}}
      {{- end }}
      containers:
        - name: rescue
          {{- include "cairn.container" . | nindent 10 }}
          command: [tini, --, sleep, infinity]
          env:
            - {name: CAIRN_ENDPOINTS, value: "{{ include "cairn.endpoint" . }}"}
            {{- include "cairn.callAsNode" . | nindent 12 }}
          {{- with $backup.envSecret }}
          envFrom: [{secretRef: {name: {{ quote . }}}}]
          {{- end }}
          resources: {{ toJson $backup.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            - {name: data, mountPath: /tmp, subPath: tmp}
            {{- range $i, $claim := $claims }}
            - {name: claim-{{ $i }}, mountPath: {{ print "/mnt/" $claim | quote }}}
            {{- end }}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/cairn/tls}
            {{- end }}
      volumes:
        {{- range $i, $claim := $claims }}
        - {name: claim-{{ $i }}, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
        {{- end }}
        {{- with .Values.tlsSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}}}
        {{- end }}
  {{- include "cairn.claim" $backup.storage | nindent 2 }}
{{- end }}
