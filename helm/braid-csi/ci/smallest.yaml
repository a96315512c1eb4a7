endpoint: https://braid-metadata.braid.svc:8001
