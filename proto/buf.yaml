version: v2
breaking:
  # The strictest rules. Beside the bytes on the wire, they keep the names and files that generated code depends on.
  use: [FILE, FIELD_NO_DELETE_UNLESS_NAME_RESERVED, FIELD_NO_DELETE_UNLESS_NUMBER_RESERVED]
  # A field may go if its number and its name stay reserved.
  except: [FIELD_NO_DELETE]
  # The last release has calls about users with full access by default, and one for lakeFS's GC job, which no longer exist.
  ignore_only:
    RPC_NO_DELETE: [braid/v1/auth.proto, braid/v1/gc.proto]
    MESSAGE_NO_DELETE: [braid/v1/auth.proto, braid/v1/gc.proto]
