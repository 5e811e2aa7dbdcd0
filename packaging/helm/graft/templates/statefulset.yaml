{{- $name := include "graft.name" . }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.required }}
{{- $image := required "set image.repository to where you have pushed the image" .Values.image.repository }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "graft.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-members
  podManagementPolicy: Parallel  # no founder is ready before all of them run
  # Only lets clients find a member again. Many versions of Kubernetes ignore it under Parallel, and stop a pod while
  # another is down: the readiness probe and the preStop hook are what keeps the majority.
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "graft.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "graft.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "graft.selector" . | nindent 20 }}
        {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}{{ toYaml . | nindent 8 }}{{ else }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "graft.selector" . | nindent 14 }}
        {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 7687
        runAsGroup: 7687
        fsGroup: 7687
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: graft
          image: "{{ $image }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [bash, /etc/graft/chart/member.sh, run]
          lifecycle:
            preStop:
              exec:
                command: [bash, /etc/graft/chart/member.sh, leave]
          envFrom: {{ toJson .Values.envFrom }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- if not .Values.config.zone }}
            - name: ZONE  # empty unless Kubernetes copies the nodes' topology labels to pods
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            {{- if .Values.readZoneFromNode }}
            - name: ZONE_NODE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            {{- end }}
            {{- end }}
            - name: MEMBERS_DOMAIN
              value: {{ $name }}-members.{{ include "graft.domain" . }}
            - name: CLIENTS_HOST
              value: {{ $name }}.{{ include "graft.domain" . }}
            - name: GRACE_PERIOD_SECONDS
              value: "{{ int .Values.terminationGracePeriodSeconds }}"
            - name: SCHEME
              value: {{ if .Values.tls.secretName }}neo4j+ssc{{ else }}neo4j{{ end }}
          ports:
            - {name: bolt, containerPort: 7687}
            - {name: http, containerPort: 7070}
            - {name: raft, containerPort: 7688}
          startupProbe:
            httpGet: {path: /health/live, port: 7070, scheme: {{ $scheme }}}
            periodSeconds: 2
            failureThreshold: 450
          readinessProbe:
            httpGet: {path: /health/ready, port: 7070, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /health/live, port: 7070, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 12
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/lgraph/data}
            - {name: tmp, mountPath: /tmp}
            - {name: chart, mountPath: /etc/graft/chart}
            - {name: secrets, mountPath: /etc/graft/secrets}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/graft/tls}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: chart
          configMap: {name: {{ $name }}}
        - name: secrets
          secret: {secretName: {{ include "graft.secret" . }}}
        {{- with .Values.tls.secretName }}
        - name: tls
          secret: {secretName: {{ . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
