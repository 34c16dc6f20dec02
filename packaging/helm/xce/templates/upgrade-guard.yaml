{{- /*
An update of a parallel StatefulSet begins by deleting its last pod, even if another one is down, and
no disruption budget applies to it. The last pod itself may be down: this upgrade may repair it. If
no pod is ready, there is nothing to lose.
*/}}
{{- $forced := eq (int .Values.forceRevision) .Release.Revision }}
{{- range $component := list "controller" "scheduler" }}
{{- $name := printf "%s-%s" $.Release.Name $component }}
{{- $set := lookup "apps/v1" "StatefulSet" $.Release.Namespace $name }}
{{- if and (not $forced) (dig "status" "readyReplicas" 0 $set) }}
{{- range untilStep 1 (int $set.spec.replicas) 1 }}
{{- $podName := printf "%s-%d" $name . }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
{{- $ready := false }}
{{- range dig "status" "conditions" list $pod }}
{{- $ready = or $ready (and (eq .type "Ready") (eq .status "True")) }}
{{- end }}
{{- if or (not $ready) (dig "metadata" "deletionTimestamp" "" $pod) }}
{{- $why := printf "%s is not ready, and an upgrade can stop another %s" $podName $component }}
{{- $option := printf "--set forceRevision=%d" $.Release.Revision }}
{{- fail (printf "%s; repair it first, or accept an outage with %s" $why $option) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
