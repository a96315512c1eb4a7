#!/usr/bin/env bash
# Runs table formats and engines against servers that it starts: PySpark with Hadoop's S3A, Delta Lake, Iceberg and DuckDB, all as
# they are published. Needs Python 3.10 or newer, Java 17 and Maven; installs nothing but into CACHE, about 1 GB. The program under
# test is BRAID, or is built. SPARK=4.0 takes another version of Spark than 3.5.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
spark=${SPARK:-3.5}
cache=${CACHE:-$HOME/.cache/braid-clients/spark-$spark}

for program in python3 java mvn; do
    command -v "$program" > /dev/null && continue
    echo "\"$program\" is missing: this suite needs Python 3.10 or newer, Java 17 and Maven" >&2
    exit 1
done

package="pyspark==$spark.*"
. "$here/../prepare.sh"

# Hadoop's S3A in the version that belongs to this Spark, with the AWS SDK that it names.
if [ ! -d "$cache/jars" ]; then
    version() { basename "$(ls "$cache"/venv/lib/python3*/site-packages/pyspark/jars/"$1"-[0-9]*.jar)" .jar | sed "s/^$1-//"; }
    scala=$(version scala-library | cut -d. -f1,2)
    sed -e "s/HADOOP/$(version hadoop-client-api)/" -e "s/SCALA/$scala/" \
        -e "s/SPARK/$(version "spark-core_$scala")/" "$here/pom.xml" > "$cache/pom.xml"
    mvn --quiet --batch-mode --file "$cache/pom.xml" dependency:copy-dependencies -DoutputDirectory="$cache/fetched"
    mv "$cache/fetched" "$cache/jars"
fi
# Spark must not open ports to others.
export JARS=$cache/jars SPARK_LOCAL_IP=127.0.0.1
exec "$cache/venv/bin/python" -m pytest -p no:cacheprovider "$here" "$@"
