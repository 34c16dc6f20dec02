{{/*
Applies a component's podPatch to a pod's metadata and spec, much as "kubectl patch" would. Helm's
own merge functions replace every list, so they cannot change one container.
*/}}

{{/* Takes the pod as YAML, and the component's values. */}}
{{- define "xce.patched" -}}
{{- $patch := (last .).podPatch }}
{{- if not $patch }}
{{- first . }}
{{- else }}
{{- $pod := fromYaml (first .) }}
{{- with $pod.Error }}{{ fail . }}{{ end }}
{{- include "xce.mergeMap" (list $pod $patch) }}
{{- range concat ($pod.spec.initContainers | default list) $pod.spec.containers }}
{{- if not .image }}
{{- fail (printf "podPatch: the pod has no container %s, and a new one needs an image" .name) }}
{{- end }}
{{- end }}
{{- toPrettyJson $pod }}
{{- end }}
{{- end }}

{{/* The lists that are merged, each with the key that identifies an element. */}}
{{- define "xce.mergeKeys" -}}
containers: name
env: name
hostAliases: ip
imagePullSecrets: name
initContainers: name
ports: containerPort
volumeMounts: mountPath
volumes: name
{{- end }}

{{/* Takes a map, which it changes, and a patch. Prints nothing. */}}
{{- define "xce.mergeMap" -}}
{{- $target := first . }}
{{- $mergeKeys := include "xce.mergeKeys" . | fromYaml }}
{{- range $key, $value := last . }}
{{- if hasPrefix "$" $key }}
{{- fail (printf "podPatch: %s: %v is not supported, only $patch: delete" $key $value) }}
{{- else if or (kindIs "invalid" $value) (deepEqual $value (dict "$patch" "delete")) }}
{{- $_ := unset $target $key }}
{{- else if kindIs "map" $value }}
{{- if not (kindIs "map" (get $target $key)) }}{{ $_ := set $target $key dict }}{{ end }}
{{- include "xce.mergeMap" (list (get $target $key) $value) }}
{{- else if and (kindIs "slice" $value) (hasKey $mergeKeys $key) }}
{{- range $value }}
{{- include "xce.mergeElement" (list $target $key (get $mergeKeys $key) .) }}
{{- end }}
{{- else }}
{{- $_ := set $target $key $value }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Takes a map, the name of a list in it, that list's merge key, and the patch of one element. A new
element goes last, because the provider takes a pod's first container for the worker.
*/}}
{{- define "xce.mergeElement" -}}
{{- $target := index . 0 }}
{{- $name := index . 1 }}
{{- $key := index . 2 }}
{{- $patch := index . 3 }}
{{- if not (kindIs "map" $patch) }}{{ $patch = dict }}{{ end }}
{{- $id := get $patch $key | toString }}
{{- if not $id }}{{ fail (printf "podPatch: each element of %s needs a %s" $name $key) }}{{ end }}
{{- $elements := get $target $name | default list }}
{{- $found := dict }}
{{- range $elements }}
{{- if eq (get . $key | toString) $id }}{{ $found = . }}{{ end }}
{{- end }}
{{- if eq (get $patch "$patch" | toString) "delete" }}
{{- if not $found }}{{ fail (printf "podPatch: %s has no %s to delete" $name $id) }}{{ end }}
{{- $_ := set $target $name (without $elements $found) }}
{{- else }}
{{- if not $found }}{{ $_ := set $target $name (append $elements $found) }}{{ end }}
{{- include "xce.mergeMap" (list $found $patch) }}
{{- end }}
{{- end }}
