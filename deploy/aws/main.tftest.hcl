# Tests with a mock of AWS, which need Terraform 1.7 and no account: terraform -chdir=deploy/aws test

mock_provider "aws" {
  mock_data "aws_iam_policy_document" {
    defaults = { json = "{}" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_resource "aws_iam_role" {
    defaults = { arn = "arn:aws:iam::123456789012:role/braid" }
  }
}

variables {
  bucket      = "lake"
  eks_cluster = "cluster"
}

run "by_default_no_version_expires" {
  assert {
    condition     = length(aws_s3_bucket_versioning.bucket) == 0 && length(aws_s3_bucket_lifecycle_configuration.bucket["lake"].rule) == 1
    error_message = "Versions are managed although versioning_days is not set."
  }
}

run "both_buckets_are_versioned_and_usable" {
  variables {
    backup_bucket   = "backups"
    versioning_days = 30
  }

  assert {
    condition = alltrue([for name in ["lake", "backups"] :
      aws_s3_bucket_versioning.bucket[name].versioning_configuration[0].status == "Enabled" &&
      aws_s3_bucket_lifecycle_configuration.bucket[name].rule[1].noncurrent_version_expiration[0].noncurrent_days == 30
    ])
    error_message = "A bucket does not keep old versions for 30 days."
  }

  assert {
    condition = alltrue([for index, suffix in ["", "/braid/*", "/braid/*"] :
      contains(data.aws_iam_policy_document.storage.statement[index].resources, "${aws_s3_bucket.backups[0].arn}${suffix}")
    ])
    error_message = "The roles cannot use the backup bucket."
  }

  assert {
    condition     = yamldecode(output.values).backup.storage == "s3://backups/braid"
    error_message = "The chart's values do not name the backup bucket."
  }
}

run "the_backup_bucket_is_another_one" {
  command = plan
  variables {
    backup_bucket = "lake"
  }
  expect_failures = [aws_s3_bucket.backups]
}

run "by_default_the_roles_reach_only_their_own_prefix" {
  assert {
    condition = toset(flatten(data.aws_iam_policy_document.storage.statement[*].resources)) == toset([
      aws_s3_bucket.lake.arn, "${aws_s3_bucket.lake.arn}/braid/*",
    ])
    error_message = "The policy names something else than the data bucket."
  }

  assert {
    condition     = length(aws_s3_bucket_cors_configuration.lake) + length(aws_s3_bucket_server_side_encryption_configuration.bucket) == 0
    error_message = "CORS or encryption is managed although no variable asks for it."
  }
}

run "sources_are_read_and_only_writable_folders_are_written" {
  variables {
    other_storage = [
      { uri = "s3://raw/events", kms_key = "arn:aws:kms:us-east-1:123456789012:key/raw" },
      { uri = "s3://public" },
      { uri = "s3://company/survey/", writable = true, kms_key = "arn:aws:kms:us-east-1:123456789012:key/company" },
    ]
  }

  assert {
    condition = alltrue([
      for action, expected in {
        "s3:ListBucket"       = [aws_s3_bucket.lake.arn, "arn:aws:s3:::raw", "arn:aws:s3:::public", "arn:aws:s3:::company"]
        "s3:GetObject"        = ["${aws_s3_bucket.lake.arn}/braid/*", "arn:aws:s3:::raw/events/*", "arn:aws:s3:::public/*", "arn:aws:s3:::company/survey/*"]
        "s3:PutObject"        = ["${aws_s3_bucket.lake.arn}/braid/*", "arn:aws:s3:::company/survey/*"]
        "s3:PutObjectTagging" = ["${aws_s3_bucket.lake.arn}/braid/*", "arn:aws:s3:::company/survey/*"]
        "s3:DeleteObject"     = ["${aws_s3_bucket.lake.arn}/braid/*", "arn:aws:s3:::company/survey/*"]
        "kms:Decrypt"         = ["arn:aws:kms:us-east-1:123456789012:key/raw", "arn:aws:kms:us-east-1:123456789012:key/company"]
        "kms:GenerateDataKey" = ["arn:aws:kms:us-east-1:123456789012:key/company"]

        "s3:ListBucketVersions"  = [aws_s3_bucket.lake.arn, "arn:aws:s3:::company"]
        "s3:DeleteObjectVersion" = []
      } :
      toset(expected) == toset(flatten([
        for statement in data.aws_iam_policy_document.storage.statement : statement.resources if contains(statement.actions, action)
      ]))
    ])
    error_message = "An action is allowed on too much or on too little."
  }
}

run "versions_can_be_erased_only_in_the_data_bucket" {
  variables {
    backup_bucket  = "backups"
    erase_versions = true
    other_storage  = [{ uri = "s3://public" }]
  }

  assert {
    condition = toset(["${aws_s3_bucket.lake.arn}/braid/*"]) == toset(flatten([
      for statement in data.aws_iam_policy_document.storage.statement : statement.resources if contains(statement.actions, "s3:DeleteObjectVersion")
    ]))
    error_message = "Versions can be deleted in too many or too few places."
  }
}

run "a_kms_key_encrypts_both_buckets_and_is_used_only_through_s3" {
  variables {
    backup_bucket = "backups"
    kms_key       = "arn:aws:kms:us-east-1:123456789012:key/lake"
  }

  assert {
    condition = alltrue([for name in ["lake", "backups"] :
      one(aws_s3_bucket_server_side_encryption_configuration.bucket[name].rule).apply_server_side_encryption_by_default[0].kms_master_key_id == var.kms_key
    ])
    error_message = "A bucket does not use the key."
  }

  assert {
    condition = toset(["kms:Decrypt", "kms:GenerateDataKey"]) == toset(flatten([
      for statement in data.aws_iam_policy_document.storage.statement : statement.actions
      if contains(statement.resources, var.kms_key) && contains(statement.condition[*].variable, "kms:ViaService")
    ]))
    error_message = "The roles cannot use the key, or can use it without S3."
  }
}

run "the_web_ui_uploads_straight_to_the_bucket" {
  variables {
    web_origins = ["https://lake.example"]
  }

  assert {
    condition = alltrue([
      for field, value in { allowed_origins = "https://lake.example", allowed_methods = "PUT", expose_headers = "ETag" } :
      one(aws_s3_bucket_cors_configuration.lake[0].cors_rule)[field] == toset([value])
    ])
    error_message = "The CORS rule is not the one that uploads need."
  }
}

run "wildcards_aliases_and_paths_are_refused" {
  command = plan
  variables {
    other_storage = [{ uri = "s3://raw/*" }]
    kms_key       = "arn:aws:kms:us-east-1:123456789012:alias/lake"
    web_origins   = ["https://lake.example/"]
  }
  expect_failures = [var.other_storage, var.kms_key, var.web_origins]
}

run "the_key_of_other_storage_is_no_alias" {
  command = plan
  variables {
    other_storage = [{ uri = "s3://raw", kms_key = "alias/raw" }]
  }
  expect_failures = [var.other_storage]
}
