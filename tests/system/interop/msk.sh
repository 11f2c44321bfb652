#!/usr/bin/env bash
# Tests a mirror with AWS_MSK_IAM and static keys against a mock on loopback. Amazon MSK itself has never run.
#   tests/system/interop/msk.sh BROKER CLI
set -u
broker=${1:?usage: msk.sh BROKER CLI} cli=${2:?name the CLI: raftlog}
. "$(dirname "$0")/kafka.sh"
needs kcat
/usr/bin/python3 -c 'import botocore' 2>/dev/null || lacks python3-botocore
export AWS_EC2_METADATA_DISABLED=true
read -r mock behind < <(free_ports 2)

launch source "$broker" --set node.dataDir="$work/source" --set admin.port=0 --set listeners.0.port=0 \
  --set listeners.1.name=iam --set listeners.1.port="$behind" --set listeners.1.advertised="127.0.0.1:$mock"
require "the source starts" await_broker source
require "the source has a record" kcat -b "$servers" -P -t orders <<<first
launch mock /usr/bin/python3 "$interop/msk.py" "$mock" "$behind" eu-west-1 AKIDEXAMPLE right-key
require "the mock starts" await_line mock listening

echo wrong-key >"$work/secret"
key=mirrorSources.0
require "the standby starts" start_broker --set $key.name=msk --set $key.bootstrapServers="127.0.0.1:$mock" \
  --set $key.security=saslPlaintext --set $key.sasl.mechanism=AWS_MSK_IAM --set $key.sasl.region=eu-west-1 \
  --set $key.sasl.username=AKIDEXAMPLE --set $key.sasl.passwordFile="$work/secret"
start_mirror() { "$cli" mirror start msk -b "$servers" --admin-url "$admin_url" 2>&1; }

is_rejected() { ! start_mirror >"$work/rejected" && expect SASL_AUTHENTICATION_FAILED cat "$work/rejected"; }
check "a wrong secret key is reported" is_rejected
echo right-key >"$work/secret"
check "a changed secret key is used without a restart" soon start_mirror
warns_of_policies() { "$cli" mirror start msk --dry-run -b "$servers" --admin-url "$admin_url" 2>&1 | grep 'IAM policy denies'; }
check "the dry run says that IAM can hide topics" warns_of_policies
check "the mirror copies the record" soon expect '^first$' timeout 10 kcat -b "$servers" -C -t orders -e -q
shows_no_secret() { ! grep -E 'right-key|X-Amz-Signature|aHR0cHM6' "$work/broker.log" "$work/rejected"; }
check "no key or token is shown" shows_no_secret
finish
