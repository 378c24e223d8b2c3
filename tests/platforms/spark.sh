#!/bin/bash
#  Tests stint.spark and the examples of common/docs/spark.md on a standalone cluster of Spark.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY         only tests with this in their names; "million" prints the figures   (all)
#    ROWS         the sizes of that test                                   (100000 1000000)
#
#  PySpark and pyarrow are installed into .build/spark, and kept for the next run. The script then
#  starts again as process 1 of namespaces that have only a loopback network, so all servers end
#  with it. The cluster is a master, and a worker that starts two executors for each application.
#
#  Tier: platforms
#  Needs: root default-jdk-headless iproute2 procps

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh spark
. tests/e2e/install.sh
tools=$PWD/.build/spark
python=$tools/bin/python

start_cluster ()
{
    unset "${!SPARK_@}" "${!PYSPARK_@}" STINT_BROKER STINT_KEY_FILE
    export PATH=$tools/bin:$PATH SPARK_LOCAL_IP=127.0.0.1 SPARK_CONF_DIR=$home/conf \
        SPARK_LOCAL_DIRS=$home/local SPARK_DAEMON_MEMORY=256m PYSPARK_PYTHON=$python
    export JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"  # for short-lived JVMs
    mkdir "$home/conf"
    cat > "$home/conf/spark-defaults.conf" <<'END'
spark.master spark://127.0.0.1:7077
spark.executor.cores 1
spark.executor.memory 700m
spark.network.timeout 3600s
spark.worker.timeout 3600
spark.python.authenticate.socketTimeout 3600s
spark.sql.shuffle.partitions 4
spark.ui.enabled false
spark.ui.showConsoleProgress false
END
    begin_watched master spark-class org.apache.spark.deploy.master.Master --host 127.0.0.1 \
        --port 7077
    await 'the master is ready' grep -qs 'I have been elected leader' "$home/master.log"
    begin_watched spark-worker spark-class org.apache.spark.deploy.worker.Worker --host 127.0.0.1 \
        --cores 2 --memory 2g --work-dir "$home/work" spark://127.0.0.1:7077
    await 'the worker has joined' grep -q 'Registering worker' "$home/master.log"
}

if [ $$ != 1 ]; then
    install_once with_pip "$tools" pyspark pyarrow pyzmq msgpack
    "$python" -m pip install --no-index --dry-run 'client/python[spark]' 2>&1 | tee "$home/install.log" |
        grep 'already satisfied: pyspark' > /dev/null || fail 'the extra of the package'
    rm -rf "$home"
    exec unshare --net --uts --pid --fork --kill-child --mount-proc bash tests/platforms/spark.sh
fi
{ hostname localhost && ip link set lo up; } || fail 'cannot set up the network'
"$python" -m pip install --no-index --no-deps --target "$home/installed" client/python \
    > "$home/install.log" 2>&1 || fail 'the installation of the package'
export STINT_BIN=$bin TMPDIR=$home PYTHONPATH=$home/installed
start_cluster
PYTHONPATH+=:$PWD/tests/python "$python" tests/platforms/spark/test_spark.py -v \
    ${ONLY:+-k "$ONLY"} 2>&1 | tee "$home/said" || { echo 'spark: FAILED'; exit 1; }
echo "spark: $(sed -n 's/^Ran \([0-9]*\) test.*/\1/p' "$home/said") passed, 0 failed, 0 skipped"
