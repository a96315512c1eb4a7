# shellcheck shell=bash
# Fetches jars and compiles Java for the scripts that run Hadoop's clients. The jars stay in Maven's own repository.

hadoop=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
checkout=$(cd "$hadoop/../../.." && pwd)
envs=${BRAID_CLIENT_ENVS:-${CARGO_TARGET_DIR:-$checkout/target}/client-envs}
built=$envs/hadoop-java

for program in python3 java javac mvn; do
  command -v "$program" >/dev/null && continue
  echo "\"$program\" is missing: this needs Python 3.10 or newer, a JDK 17 and Maven" >&2
  exit 1
done

export PYTHONPATH=$hadoop:$checkout/benches/cluster PYTHONDONTWRITEBYTECODE=1 AWS_EC2_METADATA_DISABLED=true

# jars POM [PROFILE]: prints the class path of the dependencies.
jars() {
  local list
  list=$built/jars-$(cksum <"$1" | cut -d ' ' -f 1)${2:+-$2}
  if [ ! -e "$list" ] || ! tr : '\0' <"$list" | xargs -0 ls >/dev/null 2>&1; then
    mkdir -p "$built"
    mvn --quiet --batch-mode --file "$1" ${2:+"-P$2"} dependency:build-classpath "-Dmdep.outputFile=$list" >&2 || return
  fi
  cat "$list"
}

# compile NAME CLASS_PATH FILE…: compiles the files if they have changed, and prints the class path with their classes.
compile() {
  local classes=$built/$1 path=$2 sum
  shift 2
  sum=$(cat "$@" - <<<"$path" | cksum)
  if [ "$(cat "$classes/sum" 2>/dev/null)" != "$sum" ]; then
    rm -rf "$classes"
    # `path` warns of manifests in Hadoop's dependencies, which name jars that do not exist.
    javac -Xlint:all,-path -Werror -proc:none --release 17 -encoding UTF-8 -cp "$path" -d "$classes" "$@" >&2 || return
    echo "$sum" >"$classes/sum"
  fi
  echo "$classes:$path"
}

# Prints the class path of the programs in java/.
test_classes() {
  local path
  path=$(jars "$hadoop/pom.xml") && compile tests "$path" "$hadoop"/java/*.java
}
