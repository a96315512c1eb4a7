# shellcheck shell=bash
# Fetches jars and compiles Java for the scripts that run Hadoop's clients. The jars stay in Maven's own repository.

hadoop=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/harness/suite.sh
. "$hadoop/../../harness/suite.sh"
require_tools java javac mvn
PYTHONPATH+=:$hadoop

list_jars() { maven --file "$2" ${3:+"-P$3"} dependency:build-classpath "-Dmdep.outputFile=$1/list"; }

# jars POM [PROFILE]: prints the class path of the dependencies.
jars() {
  local folder
  folder=$(install_once jars "$(cat "$1") ${2:-}" list_jars "$@")
  # Maven's repository may have been emptied since.
  tr : '\0' <"$folder/list" | xargs -0 ls >/dev/null 2>&1 || list_jars "$folder" "$@"
  cat "$folder/list"
}

# `path` warns of manifests in Hadoop's dependencies, which name jars that do not exist.
run_javac() { javac "-J$short_jvm" -Xlint:all,-path -Werror -proc:none --release 17 -encoding UTF-8 -d "$1" -cp "${@:2}"; }

# compile NAME CLASS_PATH FILE…: compiles the files if they have changed, and prints the class path with their classes.
compile() {
  local classes
  classes=$(install_once "classes-$1" "$2 $(cat "${@:3}")" run_javac "${@:2}")
  echo "$classes:$2"
}

# Prints the class path of the programs in java/.
test_classes() {
  local path
  path=$(jars "$hadoop/pom.xml")
  compile tests "$path" "$hadoop"/java/*.java
}
