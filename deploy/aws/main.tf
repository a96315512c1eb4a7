# The buckets of an installation, and roles for its pods on EKS that may do what they must and nothing else.

terraform {
  required_version = ">= 1.5"
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = ">= 5.80"
    }
  }
}

variable "bucket" {
  description = "Name of the bucket for data and committed trees"
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.bucket))
    error_message = "A bucket name has 3 to 63 lowercase letters, digits, dots and hyphens, and begins and ends with a letter or digit."
  }
}

variable "prefix" {
  description = "Beginning of all keys in the bucket, without slashes around it"
  type        = string
  default     = "braid"
}

variable "backup_bucket" {
  description = "Name of a separate bucket to create for backups; empty keeps them beside the data"
  type        = string
  default     = ""

  validation {
    condition     = can(regex("^([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])?$", var.backup_bucket))
    error_message = "A bucket name has 3 to 63 lowercase letters, digits, dots and hyphens, and begins and ends with a letter or digit."
  }
}

variable "versioning_days" {
  description = "Turns on bucket versioning, and keeps deleted and overwritten objects for this many days; 0 does neither"
  type        = number
  default     = 0

  validation {
    condition     = var.versioning_days >= 0 && floor(var.versioning_days) == var.versioning_days
    error_message = "The number of days must be a whole number, and not negative."
  }
}

variable "express_zone" {
  description = "Id of the zone for a copy of committed trees in S3 Express One Zone, such as use1-az4; empty for none"
  type        = string
  default     = ""
}

variable "eks_cluster" {
  description = "Name of the EKS cluster, which must have the add-on eks-pod-identity-agent"
  type        = string
}

variable "namespace" {
  description = "Namespace of the chart's release"
  type        = string
  default     = "braid"
}

variable "release" {
  description = "Name of the chart's release"
  type        = string
  default     = "braid"
}

resource "aws_s3_bucket" "lake" {
  bucket = var.bucket
}

resource "aws_s3_bucket" "backups" {
  count  = var.backup_bucket == "" ? 0 : 1
  bucket = var.backup_bucket

  lifecycle {
    precondition {
      condition     = var.backup_bucket != var.bucket
      error_message = "The backup bucket must differ from the data bucket. Leave backup_bucket empty to keep backups beside the data."
    }
  }
}

resource "aws_s3_bucket_public_access_block" "bucket" {
  for_each                = local.buckets
  bucket                  = each.value.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

# The roles lack s3:DeleteObjectVersion, so no pod can destroy an old version.
resource "aws_s3_bucket_versioning" "bucket" {
  for_each = { for name, bucket in local.buckets : name => bucket if var.versioning_days > 0 }
  bucket   = each.value.id

  versioning_configuration {
    status = "Enabled"
  }
}

# Braid never changes what is committed. Rules that delete objects by age would destroy history; these remove only parts of uploads
# that nobody finished, and versions that were deleted or overwritten.
resource "aws_s3_bucket_lifecycle_configuration" "bucket" {
  for_each   = local.buckets
  bucket     = each.value.id
  depends_on = [aws_s3_bucket_versioning.bucket]

  rule {
    id     = "unfinished-uploads"
    status = "Enabled"
    filter {}
    abort_incomplete_multipart_upload {
      days_after_initiation = 7
    }
  }

  dynamic "rule" {
    for_each = var.versioning_days > 0 ? [var.versioning_days] : []
    content {
      id     = "old-versions"
      status = "Enabled"
      filter {}
      noncurrent_version_expiration {
        noncurrent_days = rule.value
      }
      expiration {
        expired_object_delete_marker = true
      }
    }
  }
}

moved {
  from = aws_s3_bucket_public_access_block.lake
  to   = aws_s3_bucket_public_access_block.bucket["lake"]
}

moved {
  from = aws_s3_bucket_lifecycle_configuration.lake
  to   = aws_s3_bucket_lifecycle_configuration.bucket["lake"]
}

resource "aws_s3_directory_bucket" "trees" {
  count  = var.express_zone == "" ? 0 : 1
  bucket = local.trees

  location {
    name = var.express_zone
  }

  lifecycle {
    precondition {
      condition     = can(regex("^[a-z0-9-]{1,63}$", local.trees))
      error_message = "The directory bucket would be called ${local.trees}, but its name allows no dots and at most 63 characters. Change bucket."
    }
  }
}

locals {
  buckets = merge({ lake = aws_s3_bucket.lake }, { for bucket in aws_s3_bucket.backups : "backups" => bucket })

  trees = "${var.bucket}-trees--${var.express_zone}--x-s3"

  # Role names are unique in an account and have at most 64 characters. Clusters in two regions may share a name; buckets may not.
  role_prefix = "${substr("${var.eks_cluster}-${var.release}", 0, 46)}-${substr(sha256(var.bucket), 0, 8)}"

  # Each kind of pod has a role of its own, so that the log of requests tells them apart.
  parts = toset(["metadata", "gateway", "worker"])
}

data "aws_iam_policy_document" "storage" {
  # Without a condition on the prefix: S3 does not tell a missing object from a forbidden one otherwise.
  statement {
    actions   = ["s3:ListBucket"]
    resources = [for bucket in local.buckets : bucket.arn]
  }

  statement {
    actions = [
      "s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts",
    ]
    resources = [for bucket in local.buckets : "${bucket.arn}/${var.prefix}/*"]
  }

  dynamic "statement" {
    for_each = aws_s3_directory_bucket.trees
    content {
      actions   = ["s3express:CreateSession"]
      resources = [statement.value.arn]
    }
  }
}

data "aws_iam_policy_document" "pods" {
  statement {
    actions = ["sts:AssumeRole", "sts:TagSession"]
    principals {
      type        = "Service"
      identifiers = ["pods.eks.amazonaws.com"]
    }
  }
}

resource "aws_iam_role" "part" {
  for_each           = local.parts
  name               = "${local.role_prefix}-${each.key}"
  assume_role_policy = data.aws_iam_policy_document.pods.json

  # Another name would replace the role, and end the credentials of running pods.
  lifecycle {
    ignore_changes = [name]
  }
}

resource "aws_iam_role_policy" "storage" {
  for_each = local.parts
  name     = "storage"
  role     = aws_iam_role.part[each.key].id
  policy   = data.aws_iam_policy_document.storage.json
}

resource "aws_eks_pod_identity_association" "part" {
  for_each        = local.parts
  cluster_name    = var.eks_cluster
  namespace       = var.namespace
  service_account = "${var.release}-${each.key}"
  role_arn        = aws_iam_role.part[each.key].arn
}

output "values" {
  description = "What the chart needs of this: terraform output -raw values > storage.yaml"
  value = yamlencode({
    storage = {
      uri     = "s3://${aws_s3_bucket.lake.bucket}/${var.prefix}"
      region  = aws_s3_bucket.lake.region
      express = { trees = join("", [for bucket in aws_s3_directory_bucket.trees : "s3://${bucket.bucket}/${var.prefix}"]) }
    }
    backup = { for bucket in aws_s3_bucket.backups : "storage" => "s3://${bucket.bucket}/${var.prefix}" }
  })
}
