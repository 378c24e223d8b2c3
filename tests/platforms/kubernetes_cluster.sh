#!/bin/bash
#  Installs and starts a real Kubernetes of one node, with pod addresses, Services and CoreDNS.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, as root from the root of the tree:   . tests/platforms/kubernetes_cluster.sh
#
#  This restarts the calling script as process 1 of new namespaces, without a route to any other
#  network. So all servers, pods, mounts and addresses end with the script, even if it is killed.
#  Pods get no cgroups: the scheduler counts their resources, but nothing enforces their limits.

. tests/platforms/kubernetes_tools.sh
state=/run/cluster  # files of the servers, in memory
node=10.244.0.1     # name and address of the node

if [ "${1:-}" != --inside ]; then
    install_tools
    exec unshare --net --mount --uts --ipc --pid --fork --kill-child --mount-proc bash "$0" --inside
fi
[ $$ = 1 ] || { echo "$0: --inside is only for the script's own use" >&2; exit 64; }
. tests/e2e/scene.sh kubernetes stint-web
unset "${!HELM_@}" "${!XDG_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export PATH=$bin:$tools/programs/bin:$PATH KUBECONFIG=$state/kubeconfig HOME=$state

#  Runs a command that must succeed, and keeps its output in $home/said: must COMMAND...
must ()
{
    "$@" > "$home/said" 2>&1 || fail "$*: $(cat "$home/said")"
}

quietly ()
{
    "$@" > /dev/null 2>&1
}

#  Gives a file other contents in this mount namespace: cover FILE TEXT
cover ()
{
    echo "$2" > "$state/${1//\//_}"
    must mount --bind "$state/${1//\//_}" "$1"
}

#  Keeps the servers from changing folders, cgroups and kernel settings of the machine.
isolate ()
{
    local path setting resolver
    resolver=$(realpath -m /etc/resolv.conf)
    for path in /run /var/lib /var/log; do
        must mount -t tmpfs -o mode=755 none $path
    done
    mkdir -p $state/cni
    for path in $(findmnt --raw --noheadings --output TARGET --types sysfs,cgroup,cgroup2); do
        must mount -o remount,bind,ro "$path"
    done
    #  kubelet insists on these values.
    for setting in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1} \
        kernel/keys/root_max{keys=1000000,bytes=25000000}; do
        path=/proc/sys/${setting%=*}
        [ ! -e "$path" ] || cover "$path" "${setting#*=}"
    done
    [[ $resolver != /run/* ]] || install -D /dev/null "$resolver"
    cover "$resolver" "nameserver $node"$'\n''search cluster.local'
    must mount --make-rshared /
}

start_network ()
{
    must ip link set lo up
    #  Without a fixed hardware address, a bridge changes it when pods come and go.
    must ip link add pods address 02:00:00:00:00:01 type bridge
    must ip address add $node/16 dev pods
    must ip link set pods up
    must ip route add 10.96.0.0/24 dev pods
    cat > $state/cni/pods.conflist << END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods",
 "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/16"}}]}
END
}

start_control_plane ()
{
    local token common=(--kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false)
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" > $state/tokens
    must openssl genrsa -out $state/accounts.key 2048
    begin_watched etcd etcd --data-dir $state/etcd
    begin_watched apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir $state \
        --bind-address $node --advertise-address $node --service-cluster-ip-range 10.96.0.0/24 \
        --token-auth-file $state/tokens --authorization-mode RBAC \
        --service-account-issuer https://kubernetes.default.svc \
        --service-account-{,signing-}key-file=$state/accounts.key
    install -m 600 /dev/stdin "$KUBECONFIG" << END
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "https://$node:6443", certificate-authority: apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
END
    poll 'the API server is ready' quietly kubectl get --raw /readyz
    begin_watched controllers kube-controller-manager "${common[@]}" --root-ca-file $state/apiserver.crt \
        --service-account-private-key-file $state/accounts.key --flex-volume-plugin-dir $state/plugins \
        --node-monitor-grace-period 1h
    begin_watched scheduler kube-scheduler "${common[@]}"
}

start_runtime ()
{
    #  With this option, runc does without the cgroups that it cannot create.
    install /dev/stdin $state/runc <<< $'#!/bin/sh\nexec runc --rootless=true "$@"'
    cat > $state/containerd.toml << END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$state/cni"}
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = {BinaryName = "$state/runc"}
END
    begin_watched containerd containerd --config $state/containerd.toml
    poll 'containerd answers' quietly ctr version
    add_programs pause catatonit
    import_image localhost/pause:1 '{"Cmd": ["/usr/bin/catatonit", "-P"]}' pause
}

start_node ()
{
    cat > $state/kubelet.yaml << END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$node]
clusterDomain: cluster.local
resolvConf: ""
cgroupsPerQOS: false
enforceNodeAllocatable: []
localStorageCapacityIsolation: false
evictionHard: {memory.available: 1Mi}
failSwapOn: false
protectKernelDefaults: true
oomScoreAdj: $(cat /proc/self/oom_score_adj)
volumePluginDir: $state/plugins
END
    begin_watched kubelet kubelet --config $state/kubelet.yaml --kubeconfig "$KUBECONFIG" \
        --hostname-override $node --node-ip $node
    poll 'the node is ready' says ' Ready' kubectl get nodes
    #  The size of the conntrack table is a setting of the whole machine; 0 leaves it alone.
    begin_watched proxy kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override $node \
        --conntrack-max-per-core 0 --masquerade-all
}

#  As in many clusters, an answer may be outdated for 30 seconds.
start_dns ()
{
    cat > $state/Corefile << END
. {
    bind $node
    kubernetes cluster.local {
        kubeconfig $KUBECONFIG test
        ttl 30
    }
    cache 30
}
END
    begin_watched coredns coredns -conf $state/Corefile
    poll 'the API server answers at its Service' quietly \
        curl --max-time 5 --cacert $state/apiserver.crt https://kubernetes.default.svc/readyz
}

start_cluster ()
{
    isolate
    start_network
    start_runtime
    start_control_plane
    start_node
    start_dns
}

#  Like await, with pauses that suit a program as costly as kubectl: poll WHAT COMMAND...
poll ()
{
    await "$1" or_pause "${@:2}"
}

or_pause ()
{
    "$@" || { nap 1000; false; }
}

#  Offers a volume for one claim: add_volume NAME [hostPath]. It looks like a new disk, or like the
#  folder of a development cluster, which everybody may write to and which ignores fsGroup.
add_volume ()
{
    install -d -m 700 "$state/volumes/$1/lost+found"
    [ $# = 1 ] || chmod 777 "$state/volumes/$1"
    must kubectl create -f - << END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  ${2:-local}: {path: $state/volumes/$1}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}
END
}

#  There is no registry, so images consist of this machine's files. A layer is the folder
#  $state/layers/NAME.

#  Copies files and folders into a layer, at their own paths: add_files LAYER PATH...
add_files ()
{
    mkdir -p "$state/layers/$1"
    [ $# = 1 ] || must cp -RLu --parents --preserve=timestamps "${@:2}" "$state/layers/$1"
}

#  Copies programs into a layer: add_programs LAYER PROGRAM...
add_programs ()
{
    local program
    for program in "${@:2}"; do
        must install -D "$(type -P "$program")" "$state/layers/$1/usr/bin/$program"
    done
    ln -sfn usr/bin "$state/layers/$1/bin"
}

#  Adds the shared libraries that a layer needs, and packs it once: pack_layer LAYER
pack_layer ()
{
    local folder=$state/layers/$1 libraries
    [ ! -e "$folder.tar" ] || return 0
    mapfile -t libraries < <(find "$folder" -type f \( -path '*/bin/*' -o -name '*.so' \) \
        -exec ldd {} + 2> /dev/null | grep -oP '/\S+(?= \(0x)' | sort -u)
    add_files "$1" "${libraries[@]}" /etc/ld.so.cache  # for those outside of /usr/lib
    must tar -C "$folder" --mode a+rX -cf "$folder.tar" .
}

#  Gives the node an image: import_image NAME CONFIGURATION LAYER...
import_image ()
{
    local name=$1 configuration=$2 folder=$state/layers layer
    shift 2
    for layer; do pack_layer "$layer"; done
    set -- "${@/%/.tar}"
    (cd $folder && sha256sum "$@") |
        jq -Rn --argjson config "$configuration" --arg architecture "$(dpkg --print-architecture)" \
            '{os: "linux", $architecture, $config,
              rootfs: {type: "layers", diff_ids: ["sha256:" + inputs[:64]]}}' > $folder/image.json
    jq -n --arg name "$name" '[{Config: "image.json", RepoTags: [$name], Layers: $ARGS.positional}]' \
        --args "$@" > $folder/manifest.json
    must ctr --namespace k8s.io images import - < <(tar -C $folder -c {image,manifest}.json "$@")
}
