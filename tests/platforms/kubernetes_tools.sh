#!/bin/bash
#  Installs Kubernetes and Helm into .build/kubernetes, and keeps them for the next run.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, from the root of the tree:   . tests/platforms/kubernetes_tools.sh; install_tools

tools=$PWD/.build/kubernetes

#  Debian has neither the servers of Kubernetes nor Helm.
install_tools ()
{
    local packages=(kubernetes-{server,node,client}'=1.34' 'kubernetes-helm=4' 'etcd=3' 'coredns=1')
    [ "$(cat "$tools/installed" 2> /dev/null)" != "${packages[*]}" ] || return 0
    if ! command -v micromamba > /dev/null; then
        echo 'SKIP: Kubernetes is installed from conda-forge with micromamba; put micromamba into PATH'
        exit 77
    fi
    echo "installing from conda-forge into $tools: ${packages[*]}"
    rm -rf "$tools"
    micromamba create --quiet --yes --root-prefix "$tools/cache" --prefix "$tools/programs" \
        --override-channels --channel conda-forge "${packages[@]}" || exit
    rm -rf "$tools/cache"
    echo "${packages[*]}" > "$tools/installed"
}
