{{- if not .Values.auth.existingSecret }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace (include "graft.name" .)).data | default dict }}
{{- $password := .Values.auth.password | b64enc | default (get $kept "password") }}
apiVersion: v1
kind: Secret
metadata: {{- include "graft.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep  # like the volumes, which are of no use without it
data:
  password: {{ $password | default (randAlphaNum 24 | b64enc) | quote }}
  cluster-secret: {{ get $kept "cluster-secret" | default (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
