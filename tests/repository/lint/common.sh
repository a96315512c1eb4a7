# shellcheck shell=bash
# What the checks of this folder share. They run in the root of the checkout.

cache=${XDG_CACHE_HOME:-$HOME/.cache}
PATH=$PATH:$cache/braid-tools/bin

# has TOOL [HOW]: whether the tool is installed. If not, says so. With REQUIRE_TOOLS=1 the check then fails.
has() {
  command -v "$1" >/dev/null && return
  local how=${2:-run .ci/tools, which needs micromamba, or put it on the PATH}
  if [ "${REQUIRE_TOOLS:-}" = 1 ]; then
    echo "$1 is missing, and REQUIRE_TOOLS is set. To install it, $how." >&2
    exit 1
  fi
  echo "skipped: $1 is missing. To install it, $how."
  return 1
}

read_last_release() { grep -v '^#' tests/compatibility/releases.txt | tail -n 1; }

# has_release COMMIT: whether the history has the commit. The check fails if a full history lacks it.
has_release() {
  if [ ! -e .git ]; then
    echo "skipped: the comparison with ${1:0:7} needs a clone with its history."
  elif git cat-file -e "$1^{commit}" 2>/dev/null; then
    return 0
  elif [ "$(git rev-parse --is-shallow-repository)" = true ]; then
    echo "skipped: this shallow clone lacks ${1:0:7}. Run git fetch --unshallow."
  else
    echo "tests/compatibility/releases.txt names $1, which is not in the history." >&2
    exit 1
  fi
  return 1
}

# Prints the files of the checkout, committed or not, each with a NUL after it.
files() {
  if [ -e .git ]; then
    git ls-files -z --cached --others --exclude-standard
  else
    find . -name target -prune -o -type f -print0 | while IFS= read -rd '' file; do printf '%s\0' "${file#./}"; done
  fi
}

# find_scripts LANGUAGE: fills `scripts` with the files in shell, python or javascript that old-scripts.txt lacks.
# A file without an extension is known by its first line.
find_scripts() {
  local file first language
  scripts=()
  while IFS= read -rd '' file; do
    [ -f "$file" ] || continue
    language=
    case ${file##*/} in
      *.sh | *.bash) language=shell ;;
      *.py | *.pyi) language=python ;;
      *.js | *.mjs | *.cjs | *.jsx | *.ts | *.tsx) language=javascript ;;
      ?*.*) ;;
      *)
        IFS= read -r -n 100 first <"$file" || true
        case "$first " in
          '#!'*[/\ ]sh\ * | '#!'*[/\ ][bd]ash\ *) language=shell ;;
          '#!'*[/\ ]python*) language=python ;;
          '#!'*[/\ ]node\ *) language=javascript ;;
        esac
        ;;
    esac
    if [ "$language" = "$1" ] && ! grep -qxF -- "$file" tests/repository/lint/old-scripts.txt; then scripts+=("$file"); fi
  done < <(files)
}
