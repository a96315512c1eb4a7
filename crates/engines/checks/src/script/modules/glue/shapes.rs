//! The structures of Glue's API, with the fields that scripts can use in lakeFS 1.84.

use super::shape::Fields;
use super::shape::Presence::{Optional, Required, SentZero, Unsent, Zero};
use super::shape::Shape::{self, Any, Boolean, Int32, Int64, List, Record, Text, TextMap, Time};

pub(super) const TABLE_INPUT: Shape = Record(&[
    Fields("Name", Text, Required),
    Fields("Description Owner TableType ViewExpandedText ViewOriginalText", Text, Optional),
    Fields("LastAccessTime LastAnalyzedTime", Time, Optional),
    Fields("Parameters", TextMap, Optional),
    Fields("PartitionKeys", List(&COLUMN), Optional),
    Fields("Retention", Int32, Zero),
    Fields("StorageDescriptor", STORAGE_DESCRIPTOR, Optional),
    Fields("TargetTable", TABLE_IDENTIFIER, Optional),
    Fields("ViewDefinition", VIEW_DEFINITION, Optional),
]);

pub(super) const GET_TABLE_OUTPUT: Shape = Record(&[Fields("Table", TABLE, Optional)]);

/// The second argument of `create_database`.
pub(super) const DATABASE_OPTIONS: Shape = Record(&[
    Fields("error_on_already_exists", Boolean, Optional),
    Fields("create_db_input", CREATE_DATABASE_INPUT, Optional),
]);

const TABLE: Shape = Record(&[
    Fields("CatalogId CreatedBy DatabaseName Name VersionId", Text, Optional),
    Fields("Description Owner TableType ViewExpandedText ViewOriginalText", Text, Optional),
    Fields("CreateTime LastAccessTime LastAnalyzedTime UpdateTime", Time, Optional),
    Fields("FederatedTable IcebergTableMetadata Status", Any, Optional),
    Fields("IsMaterializedView IsMultiDialectView", Boolean, Optional),
    Fields("IsRegisteredWithLakeFormation", Boolean, Zero),
    Fields("Parameters", TextMap, Optional),
    Fields("PartitionKeys", List(&COLUMN), Optional),
    Fields("Retention", Int32, Zero),
    Fields("StorageDescriptor", STORAGE_DESCRIPTOR, Optional),
    Fields("TargetTable", TABLE_IDENTIFIER, Optional),
    Fields("ViewDefinition", VIEW_DEFINITION, Optional),
]);

const TABLE_IDENTIFIER: Shape = Record(&[Fields("CatalogId DatabaseName Name Region", Text, Optional)]);

const COLUMN: Shape = Record(&[
    Fields("Name", Text, Required),
    Fields("Comment Type", Text, Optional),
    Fields("Parameters", TextMap, Optional),
]);

const STORAGE_DESCRIPTOR: Shape = Record(&[
    Fields("AdditionalLocations BucketColumns", List(&Text), Optional),
    Fields("Columns", List(&COLUMN), Optional),
    Fields("Compressed StoredAsSubDirectories", Boolean, Zero),
    Fields("InputFormat Location OutputFormat", Text, Optional),
    Fields("NumberOfBuckets", Int32, Zero),
    Fields("Parameters", TextMap, Optional),
    Fields("SchemaReference", SCHEMA_REFERENCE, Optional),
    Fields("SerdeInfo", SERDE_INFO, Optional),
    Fields("SkewedInfo", SKEWED_INFO, Optional),
    Fields("SortColumns", List(&ORDER), Optional),
]);

const SCHEMA_REFERENCE: Shape = Record(&[
    Fields("SchemaId", Record(&[Fields("RegistryName SchemaArn SchemaName", Text, Optional)]), Optional),
    Fields("SchemaVersionId", Text, Optional),
    Fields("SchemaVersionNumber", Int64, Optional),
]);

const SERDE_INFO: Shape =
    Record(&[Fields("Name SerializationLibrary", Text, Optional), Fields("Parameters", TextMap, Optional)]);

const SKEWED_INFO: Shape = Record(&[
    Fields("SkewedColumnNames SkewedColumnValues", List(&Text), Optional),
    Fields("SkewedColumnValueLocationMaps", TextMap, Optional),
]);

const ORDER: Shape = Record(&[Fields("Column", Text, Required), Fields("SortOrder", Int32, SentZero)]);

const VIEW_DEFINITION: Shape = Record(&[
    Fields("Definer ViewVersionToken", Text, Optional),
    Fields("IsProtected", Boolean, Optional),
    Fields("LastRefreshType", Text, Zero),
    Fields("RefreshSeconds", Int64, Optional),
    Fields("Representations", List(&VIEW_REPRESENTATION), Optional),
    Fields("SubObjects", List(&Text), Optional),
    Fields("SubObjectVersionIds", List(&Int64), Optional),
    Fields("ViewVersionId", Int64, Zero),
]);

const VIEW_REPRESENTATION: Shape = Record(&[
    Fields("Dialect", Text, Zero),
    Fields("DialectVersion ValidationConnection ViewExpandedText ViewOriginalText", Text, Optional),
    Fields("IsStale", Boolean, Unsent),
]);

const CREATE_DATABASE_INPUT: Shape = Record(&[
    Fields("CatalogId", Text, Optional),
    Fields("DatabaseInput", DATABASE_INPUT, Optional),
    Fields("Tags", TextMap, Optional),
]);

const DATABASE_INPUT: Shape = Record(&[
    Fields("Description LocationUri Name", Text, Optional),
    Fields("CreateTableDefaultPermissions", List(&PRINCIPAL_PERMISSIONS), Optional),
    Fields("FederatedDatabase", FEDERATED_DATABASE, Optional),
    Fields("Parameters", TextMap, Optional),
    Fields("TargetDatabase", Record(&[Fields("CatalogId DatabaseName Region", Text, Optional)]), Optional),
]);

const FEDERATED_DATABASE: Shape =
    Record(&[Fields("ConnectionName ConnectionType Identifier", Text, Optional)]);

const PRINCIPAL_PERMISSIONS: Shape = Record(&[
    Fields("Permissions", List(&Text), Optional),
    Fields("Principal", Record(&[Fields("DataLakePrincipalIdentifier", Text, Optional)]), Optional),
]);
