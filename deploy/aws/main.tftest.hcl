# Tests with a mock of AWS, which need Terraform 1.7 and no account: terraform -chdir=deploy/aws test

mock_provider "aws" {
  mock_data "aws_iam_policy_document" {
    defaults = { json = "{}" }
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
    condition = alltrue([for index, suffix in ["", "/braid/*"] :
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
