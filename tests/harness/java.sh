# shellcheck shell=bash disable=SC2154
# The part of suite.sh that fetches jars and compiles Java. It uses the variables of that file.

# Spark must not open ports to others.
export SPARK_LOCAL_IP=127.0.0.1

# These runs of Java end before its optimising compiler pays for itself.
short_jvm=-XX:TieredStopAtLevel=1

java_release=25

# Maven stays on the machine's JDK, which trusts the certificate of a company's proxy or mirror. An installed one does not.
maven_jdk=("JAVA_HOME=${JAVA_HOME:-}" "PATH=$PATH")

# Makes Java 17 the JDK of this suite, for engines that cannot run on 25: Hadoop before 3.4.3 calls what Java 24 has disabled.
use_java_17() {
  local package=openjdk=17.0.18
  JAVA_HOME=$(install_once java $package conda_install $package)/lib/jvm
  export JAVA_HOME
  PATH=$JAVA_HOME/bin:$PATH
  java_release=17
}

# maven ARGUMENT…: runs one Maven at a time, because its local repository is not safe for concurrent downloads.
maven() {
  flock "$envs/maven.lock" env "${maven_jdk[@]}" MAVEN_OPTS="$short_jvm ${MAVEN_OPTS:-}" mvn --quiet --batch-mode "$@" >&2
}

list_jars() { maven --file "$2" ${3:+"-P$3"} dependency:build-classpath "-Dmdep.outputFile=$1/list"; }

# use_jars VARIABLE POM [PROFILE]: exports the class path of the dependencies, which stay in Maven's own repository.
use_jars() {
  local folder
  folder=$(install_once jars "$(cat "$2") ${3:-}" list_jars "${@:2}")
  # Maven's repository may have been emptied since.
  tr : '\0' <"$folder/list" | xargs -0 ls >/dev/null 2>&1 || list_jars "$folder" "${@:2}"
  export "$1=$(cat "$folder/list")"
}

# `path` warns of manifests in Hadoop's dependencies, which name jars that do not exist.
run_javac() { javac "-J$short_jvm" -Xlint:all,-path -Werror -proc:none --release "$java_release" -encoding UTF-8 -d "$1" -cp "${@:2}"; }

# add_classes VARIABLE FILE…: compiles the files if they have changed, and adds their classes to the class path in the variable.
add_classes() {
  local classes
  classes=$(install_once classes "$java_release ${!1} $(cat "${@:2}")" run_javac "${!1}" "${@:2}")
  export "$1=$classes:${!1}"
}

# Exports HADOOP_CLASSES, the class path of Hadoop and of the programs that test it.
use_hadoop_classes() {
  use_jars HADOOP_CLASSES "$checkout/tests/clients/hadoop/pom.xml"
  add_classes HADOOP_CLASSES "$checkout"/tests/clients/hadoop/java/*.java
}

version_in_pyspark() { basename "$(ls "$venv"/lib/python3*/site-packages/pyspark/jars/"$1"-[0-9]*.jar)" .jar | sed "s/^$1-//"; }

copy_jars() {
  echo "$2" >"$1/pom.xml"
  maven --file "$1/pom.xml" dependency:copy-dependencies -DoutputDirectory="$1/jars"
}

# use_jars_for_pyspark POM: exports JARS, a folder with the dependencies. HADOOP, SCALA and SPARK in the file stand for the
# versions that the PySpark in `venv` has.
use_jars_for_pyspark() {
  local hadoop scala spark pom
  hadoop=$(version_in_pyspark hadoop-client-api)
  scala=$(version_in_pyspark scala-library | cut -d. -f1,2)
  spark=$(version_in_pyspark "spark-core_$scala")
  pom=$(sed -e "s/HADOOP/$hadoop/" -e "s/SCALA/$scala/" -e "s/SPARK/$spark/" "$1")
  JARS=$(install_once spark-jars "$pom" copy_jars "$pom")/jars
  export JARS
}
