version: v2
breaking:
  # The strictest rules. Beside the bytes on the wire, they keep the names and files that generated code depends on.
  use: [FILE]
  # The releases up to f62da8f have none of these options. They were added on purpose: Go cannot be generated without
  # its package, and docs/operations/upgrading.md tells what changes for Java.
  except:
    - FILE_SAME_GO_PACKAGE
    - FILE_SAME_JAVA_MULTIPLE_FILES
    - FILE_SAME_JAVA_OUTER_CLASSNAME
    - FILE_SAME_JAVA_PACKAGE
