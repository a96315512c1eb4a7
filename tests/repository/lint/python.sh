#!/usr/bin/env bash
# Runs Ruff on Python files, and mypy on those that are not tests. Checks that the lock of Python packages is current.
set -euo pipefail
cd "$(dirname "$0")/../../.."
source tests/repository/lint/common.sh
source tests/harness/suite.sh

find_scripts python
[ ${#scripts[@]} -gt 0 ] || exit 0

status=0
tools/lock-python --check || status=1
if has ruff; then ruff check --quiet --no-cache -- "${scripts[@]}" || status=1; fi

sources=()
for file in "${scripts[@]}"; do
  case /$file in
    /tests/harness/__init__.py) sources+=(tests/harness) ;;
    */tests/* | */test_*.py | */conftest.py) ;;
    # The package needs the types of its dependencies: `make test-clients-python` checks it.
    /clients/python/src/*) ;;
    *) sources+=("$file") ;;
  esac
done
if [ ${#sources[@]} -gt 0 ] && has "python$python_version" "install Python $python_version"; then
  use_python mypy
  # One file at a time: scripts in different folders may have the same name.
  for file in "${sources[@]}"; do
    MYPYPATH=tests "$venv/bin/mypy" --strict --ignore-missing-imports --follow-imports silent --no-error-summary \
      --cache-dir "$cache/braid-mypy" -- "$file" || status=1
  done
fi
exit $status
