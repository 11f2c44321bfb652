{{/* The script of the preStop hook, for a URL scheme. docs/deploy/kubernetes.yaml explains it. It must contain no single quote. */}}
{{- define "raftlog.preStop" -}}
may_stop() {
  case $(curl -ks -m 30 -o /dev/null -w "%{http_code}" -X PUT {{ . }}://localhost:9644/restartz; echo " $?") in
    "200 0" | *" 7") return 0 ;;
  esac
  [ "$(curl -ks -m 5 {{ . }}://localhost:9644/startupz)" = starting ] || [ -e /tmp/stop ]
}
until may_stop; do sleep 1; done
{{- end }}
