# shellcheck shell=bash disable=SC2154
# Installs the engines of this folder. Their entries in tests/suites.ini source this file after tests/harness/suite.sh.

engines=$checkout/tests/clients/engines

# Puts s5cmd and s3fs-fuse on the PATH.
use_s3_tools() {
  local packages=(s5cmd=2.3.0 s3fs-fuse=1.97)
  PATH+=:$(install_once s3-tools "${packages[*]}" conda_install "${packages[@]}")/bin
}

# Exports TRINO_CLASSES, the class path of Trino and of the program that runs its statements.
use_trino() {
  use_jars TRINO_CLASSES "$engines/trino/pom.xml"
  add_classes TRINO_CLASSES "$engines/trino/Statements.java"
}

# Exports FLINK_CLASSES, the class path of the Flink in `venv` with Iceberg, and FLINK_S3, the jar of its plug-in.
use_flink() {
  # The plug-in contains Hadoop 3.3.
  use_java_17
  use_jars FLINK_S3 "$engines/flink/pom.xml" s3
  use_jars FLINK_CLASSES "$engines/flink/pom.xml" iceberg
  FLINK_CLASSES=$(printf '%s:' "$venv"/lib/python3*/site-packages/pyflink/lib/*.jar)$FLINK_CLASSES
  add_classes FLINK_CLASSES "$engines/flink/Statements.java"
}

# Exports KEYCLOAK_ARCHIVE, the file of its distribution.
use_keycloak() {
  local pom folder
  pom=$(cat "$engines/keycloak/pom.xml")
  folder=$(install_once keycloak "$pom" copy_jars "$pom")
  KEYCLOAK_ARCHIVE=$(echo "$folder"/jars/*.tar.gz)
  export KEYCLOAK_ARCHIVE
}
