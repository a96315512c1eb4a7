version: v2
breaking:
  # The strictest rules. Beside the bytes on the wire, they keep the names and files that generated code depends on.
  use: [FILE]
