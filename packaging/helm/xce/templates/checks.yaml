{{- /* The rules that values.schema.json cannot express. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,38}$" .Release.Name) }}
{{- fail "the release's name must be a letter and at most 38 letters, digits or '-'" }}
{{- end }}
{{- if eq .Values.pools.namespace .Release.Namespace }}
{{- fail "pools.namespace must not be the release's namespace, which holds its keys" }}
{{- end }}
{{- $seen := dict }}
{{- $taken := "root daemon bin sys sync games man lp mail news uucp proxy www-data backup list irc _apt nobody xce xce-controller xce-scheduler xce-apiserver" }}
{{- range .Values.users }}
{{- if has .name (splitList " " $taken) }}
{{- fail (printf "users: %s is a user of the image" .name) }}
{{- end }}
{{- if eq (int .uid) 65534 }}
{{- fail "users: the uid 65534 belongs to nobody, a user of the image" }}
{{- end }}
{{- range list .name (toString (int .uid)) }}
{{- if hasKey $seen . }}
{{- fail (printf "users: %s is listed twice" .) }}
{{- end }}
{{- $_ := set $seen . true }}
{{- end }}
{{- end }}
{{- if and .Values.worker.gpuType (not .Values.worker.gpus) }}
{{- fail "worker.gpuType needs worker.gpus" }}
{{- end }}
{{- $hasHome := false }}
{{- range .Values.volumeMounts }}
{{- $hasHome = or $hasHome (hasPrefix "/home/" (print (clean (toString .mountPath)) "/")) }}
{{- end }}
{{- if not (or $hasHome .Values.ephemeral) }}
{{- fail "volumeMounts needs a shared volume at /home, or the users' files are lost with each pod; to accept that, set ephemeral=true" }}
{{- end }}
