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

variable "erase_versions" {
  description = "Lets the roles delete old versions of objects, as braid erase must in a versioned bucket. The backup bucket is left out"
  type        = bool
  default     = false
}

variable "kms_key" {
  description = "ARN of a KMS key that encrypts new objects in the data and backup buckets; empty leaves the keys to S3"
  type        = string
  default     = ""

  validation {
    condition     = can(regex("^(arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/[a-z0-9-]+)?$", var.kms_key))
    error_message = "Give the ARN of the key itself, as arn:aws:kms:REGION:ACCOUNT:key/ID. An alias does not work in an IAM policy."
  }
}

variable "other_storage" {
  description = "Existing folders that the roles may read, such as sources of imports. One that Braid takes over from lakeFS must be writable"
  type        = list(object({ uri = string, writable = optional(bool, false), kms_key = optional(string, "") }))
  default     = []

  validation {
    condition     = alltrue([for each in var.other_storage : can(regex("^s3://[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](/[^*?$]*)?$", each.uri))])
    error_message = "Each uri is s3://BUCKET or s3://BUCKET/FOLDER, without the characters *, ? and $."
  }

  validation {
    condition = alltrue([for each in var.other_storage :
      can(regex("^(arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/[a-z0-9-]+)?$", each.kms_key))
    ])
    error_message = "Give the ARN of each key itself, as arn:aws:kms:REGION:ACCOUNT:key/ID. An alias does not work in an IAM policy."
  }
}

variable "web_origins" {
  description = "Addresses of the web UI, such as https://lake.example, from which browsers may upload straight to the data bucket"
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for origin in var.web_origins : can(regex("^https?://[^/]+$", origin))])
    error_message = "An origin is https://HOST or https://HOST:PORT, without a path or a slash at its end."
  }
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

resource "aws_s3_bucket_server_side_encryption_configuration" "bucket" {
  for_each = { for name, bucket in local.buckets : name => bucket if var.kms_key != "" }
  bucket   = each.value.id

  rule {
    # Otherwise S3 calls KMS for every read and write, which is billed and limited.
    bucket_key_enabled = true
    apply_server_side_encryption_by_default {
      sse_algorithm     = "aws:kms"
      kms_master_key_id = var.kms_key
    }
  }
}

resource "aws_s3_bucket_cors_configuration" "lake" {
  count  = length(var.web_origins) == 0 ? 0 : 1
  bucket = aws_s3_bucket.lake.id

  cors_rule {
    allowed_origins = var.web_origins
    allowed_methods = ["PUT"]
    allowed_headers = ["*"]
    expose_headers  = ["ETag"]
  }
}

# Without erase_versions, the roles lack s3:DeleteObjectVersion, so no pod can destroy an old version.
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

data "aws_partition" "current" {}

locals {
  # Every folder that the roles use, with the ARNs of its bucket and of its objects.
  folders = concat(
    [for name, bucket in local.buckets : {
      bucket   = bucket.arn
      objects  = "${bucket.arn}/${var.prefix}/*"
      writable = true
      erasable = name == "lake"
      kms_key  = var.kms_key
    }],
    [for each in var.other_storage : {
      bucket   = "arn:${data.aws_partition.current.partition}:s3:::${split("/", each.uri)[2]}"
      objects  = "arn:${data.aws_partition.current.partition}:s3:::${trimsuffix(trimprefix(each.uri, "s3://"), "/")}/*"
      writable = each.writable
      erasable = each.writable
      kms_key  = each.kms_key
    }],
  )

  key_uses = {
    "kms:Decrypt"         = compact(local.folders[*].kms_key)
    "kms:GenerateDataKey" = compact([for folder in local.folders : folder.kms_key if folder.writable])
  }
}

data "aws_iam_policy_document" "storage" {
  # Without a condition on the prefix: S3 does not tell a missing object from a forbidden one otherwise.
  statement {
    actions   = ["s3:ListBucket"]
    resources = local.folders[*].bucket
  }

  statement {
    actions   = ["s3:GetObject"]
    resources = local.folders[*].objects
  }

  # A copy replaces its source's tags with none. It reads no tags, but S3 may count that as setting them.
  statement {
    actions = [
      "s3:PutObject", "s3:PutObjectTagging", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts",
    ]
    resources = [for folder in local.folders : folder.objects if folder.writable]
  }

  # An erasure looks for all that a bucket keeps of an object.
  statement {
    actions = [
      "s3:GetBucketVersioning", "s3:GetReplicationConfiguration", "s3:ListBucketVersions", "s3:ListBucketMultipartUploads",
    ]
    resources = [for folder in local.folders : folder.bucket if folder.writable]
  }

  dynamic "statement" {
    for_each = var.erase_versions ? ["s3:DeleteObjectVersion"] : []
    content {
      actions   = [statement.value]
      resources = [for folder in local.folders : folder.objects if folder.erasable]
    }
  }

  dynamic "statement" {
    for_each = { for action, keys in local.key_uses : action => keys if length(keys) > 0 }
    content {
      actions   = [statement.key]
      resources = statement.value

      condition {
        test     = "StringLike"
        variable = "kms:ViaService"
        values   = ["s3.*.amazonaws.com"]
      }
    }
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
