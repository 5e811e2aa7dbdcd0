#!/usr/bin/env bash
# member.sh run|leave: keeps the cluster's members equal to the StatefulSet's pods.
#
# Members are known by their pods' DNS names, so a new address changes nothing. Pod N starts as node N+1. Ids are never
# reused: when the cluster refuses one for good, the pod tries the one that is 100 higher.
set -uo pipefail

readonly volume=/var/lib/lgraph/data secrets=/etc/graft/secrets config=/tmp/lgraph.json
readonly account=/var/run/secrets/kubernetes.io/serviceaccount
readonly statefulset=${POD_NAME%-*} ordinal=${POD_NAME##*-} self=$POD_NAME.$MEMBERS_DOMAIN

say() { echo "member.sh: $*" >&2; }
keep() { echo "$2" >"$volume/$1.tmp" && sync "$volume/$1.tmp" && mv "$volume/$1.tmp" "$volume/$1" && sync $volume; }
own_id() { cat $volume/id 2>/dev/null || echo $((ordinal + 1)); }
server() { lgraph_server -c $config -d "$1"; }
has_state() { [[ $(server status) =~ ^state:\ +$1 ]]; }

kubernetes_get() {
  echo "Authorization: Bearer $(<$account/token)" | curl --silent --show-error --fail --max-time 5 --retry 2 \
    --cacert $account/ca.crt --header @- "https://kubernetes.default.svc/$1"
}

# Fails when Kubernetes does not answer, and at 0: neither is a reason to change the members.
replicas() {
  local scale pattern='"spec": *\{[^}]*"replicas": *([1-9][0-9]*)'
  scale=$(kubernetes_get "apis/apps/v1/namespaces/$(<$account/namespace)/statefulsets/$statefulset/scale") &&
    [[ $scale =~ $pattern ]] && echo "${BASH_REMATCH[1]}"
}

# A member must start even while Kubernetes does not answer. It then uses the zone of its last start.
node_zone() {
  local node pattern='"topology.kubernetes.io/zone": *"([^"]*)"'
  if node=$(kubernetes_get "api/v1/nodes/$ZONE_NODE"); then
    [[ $node =~ $pattern ]] || say "the node $ZONE_NODE has no label topology.kubernetes.io/zone"
    keep zone "${BASH_REMATCH[1]:-}"
  fi
  cat $volume/zone 2>/dev/null
}

cypher() { GRAFT_PASSWORD=$(<$secrets/password) timeout 20 lgraph_cli --uri "$SCHEME://$CLIENTS_HOST" -f plain "$1"; }
members() { cypher "CALL db.bolt.listRaftNodes() YIELD node_id, ip RETURN node_id, ip"; }
remove() { say "removing node $1: $2" && cypher "CALL db.bolt.removeRaftNode($1)"; }

# Whom a new server asks, as lines "id host": the members, or else all pods. The latter found a cluster only if all of
# them are empty, so a cluster that is merely down is never founded again.
find_peers() {
  local list count pod
  if ! list=$(members) || [ -z "$list" ]; then
    [ ! -e $volume/id ] && count=$(replicas) && ((ordinal < count)) || return 1
    list=$(for ((pod = 0; pod < count; pod++)); do echo "$((pod + 1)) $statefulset-$pod.$MEMBERS_DOMAIN"; done)
  fi
  awk -v self="$self" '$2 != self { print $1, $2 }' <<<"$list"
}

write_config() {
  local id host peers="" secret
  while read -r id host; do
    [ -z "$id" ] || peers+=$(printf ',{"bolt_raft_node_id":%d,"ip":"%s","bolt_port":7687,"bolt_raft_port":7688}' \
      "$id" "$host")
  done < <(echo "$(own_id) $self" | sort -n - $volume/peers)
  secret=$(tr -d '\n' <$secrets/cluster-secret | sed 's/["\]/\\&/g')
  printf '{"bolt_raft_node_id":%d,"bolt_raft_init_peers":[%s],"cluster_secret":"%s",%s\n' \
    "$(own_id)" "${peers#,}" "$secret" "$(tail -c +2 /etc/graft/chart/lgraph.json)" >$config.tmp
  mv $config.tmp $config
}

restart() { touch /tmp/restart && server stop; }
is_wanted() { local count && count=$(replicas) && ((ordinal < count)); }

join() {
  local former
  for former in $(members | awk -v self="$self" -v id="$(own_id)" '$2 == self && $1 != id { print $1 }'); do
    remove "$former" "its volume is lost" || return
  done
  say "adding this pod as node $(own_id)"
  cypher "CALL db.bolt.addRaftNode($(own_id), '$self', 7687, 7688)"
}

# For pods that were down when they were scaled away, and so could not leave.
remove_surplus() {
  local count=$1 id host pod
  while read -r id host; do
    pod=${host%".$MEMBERS_DOMAIN"}
    if [[ $pod != "$host" ]] && ((${pod##*-} >= count)); then remove "$id" "there are $count replicas"; fi
  done < <(members)
}

reconcile() {
  local status count peers
  if status=$(server status); then
    rm -rf $volume/former
    [[ $status =~ leader:\ +this\ node ]] && count=$(replicas) && [[ $status =~ members:\ +([0-9]+) ]] &&
      ((BASH_REMATCH[1] > count)) && remove_surplus "$count"
    sleep 8
  elif [[ $status =~ ^state:\ +(removed|failed.*another\ data\ directory) ]]; then
    is_wanted && keep next-id $(($(own_id) + 100)) && restart
  elif [[ $status =~ ^state:\ +waiting ]]; then
    if peers=$(find_peers) && [ "$peers" != "$(<$volume/peers)" ]; then
      keep peers "$peers" && restart
    elif [[ $status == *addRaftNode* ]]; then
      is_wanted && join
    fi
  fi
}

# The former member's files stay until the new one is ready.
take_next_id() {
  say "node $(own_id) cannot return: this pod becomes node $(<$volume/next-id)"
  [ -e $volume/former ] || [ ! -e $volume/member ] || mv $volume/member $volume/former || return
  rm -rf $volume/member $volume/peers && mv $volume/next-id $volume/id && sync $volume
}

run() {
  local peers pid="" code
  trap '[ -z "$pid" ] || { kill $pid; wait $pid; }; exit' TERM INT
  while sleep 2; do [ ! -e $config ] || reconcile; done &
  while true; do
    rm -f /tmp/restart
    [ ! -e $volume/next-id ] || take_next_id || exit
    until [ -e $volume/peers ]; do
      say "asking $CLIENTS_HOST for the members; in a new cluster, nobody answers"
      if peers=$(find_peers); then keep peers "$peers" || exit; else sleep 2; fi
    done
    [[ -n ${ZONE:-} || -z ${ZONE_NODE:-} ]] || ZONE=$(node_zone)
    write_config
    GRAFT_PASSWORD=$(<$secrets/password) lgraph_server -c $config ${ZONE:+--zone "$ZONE"} -d run &
    pid=$!
    wait $pid
    code=$? pid=""
    [ -e /tmp/restart ] || exit $code
  done
}

# Kubernetes may stop a pod while another is down or still catching up. The wait ends in time for a clean stop within
# the grace period, and when all pods are to go.
keep_majority() {
  local told=""
  while ((SECONDS < GRACE_PERIOD_SECONDS - 120)) && [[ $(server status) == *"would cost the majority"* ]] && replicas >/dev/null; do
    [ -n "$told" ] || say "waiting for other members to be ready: stopping now would cost the majority"
    told=yes
    sleep 1
  done
}

# Before every stop. A pod that is scaled away stays until its member is removed, as that may need its vote.
leave() {
  local count list
  while count=$(replicas) && ((ordinal >= count)) && ! has_state removed; do
    if list=$(members) && [ -n "$list" ] && [[ $list != *"$self"* ]]; then break; fi
    remove "$(own_id)" "there are $count replicas" && break
    sleep 1
  done
  keep_majority
  return 0
}

"$1"
