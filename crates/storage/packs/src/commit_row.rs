//! The rows of graph packs.

use braid_files::{Group, GroupWriter, Lists};
use braid_types::{Commit, CommitId, Result};
use parquet::data_type::{ByteArray, ByteArrayType, Int64Type};
use parquet::errors::ParquetError;

use crate::run::Row;
use crate::{Link, LinkKind, Position};

/// Number of leading columns from which a [`Graph`](crate::Graph) is built.
pub(crate) const GRAPH_COLUMNS: usize = 4;

/// The first of the two columns of links. They come last, because earlier releases neither write nor expect them.
pub(crate) const LINK_COLUMN: usize = 8;

/// A packed commit.
pub(crate) struct CommitRow {
    id: ByteArray,
    generation: i64,
    time: i64,
    parent_positions: Vec<i64>,
    pub(crate) position: Position,
    parents: Vec<ByteArray>,
    tree: Option<ByteArray>,
    committer: ByteArray,
    pub(crate) link: Option<Link>,
}

impl CommitRow {
    pub(crate) fn new(position: Position, id: CommitId, commit: &Commit, parents: &[Position]) -> Self {
        let binary = |id: &[u8; 32]| ByteArray::from(id.to_vec());
        Self {
            id: binary(id.as_bytes()),
            generation: commit.generation.into(),
            time: commit.time.seconds,
            parent_positions: parents.iter().map(|parent| i64::from(*parent)).collect(),
            position,
            parents: commit.parents.iter().map(|parent| binary(parent.as_bytes())).collect(),
            tree: commit.metarange.map(|tree| binary(tree.as_bytes())),
            committer: commit.committer.as_str().into(),
            link: Link::of(commit),
        }
    }

    pub(crate) fn first_parent(&self) -> Option<Position> {
        self.parent_positions.first().map(|parent| *parent as Position)
    }
}

impl Row for CommitRow {
    const FOLDER: &str = "graph";
    const SCHEMA: &str = "message commit {
        required binary id;
        required int64 generation;
        required int64 time;
        required group parent_positions (LIST) { repeated group list { required int64 element; } }
        required int64 position;
        required group parents (LIST) { repeated group list { required binary element; } }
        optional binary tree;
        required binary committer (STRING);
        optional binary link (STRING);
        optional binary link_target;
    }";

    fn key(&self) -> (&[u8], Position) {
        (&[], self.position)
    }

    fn weight(&self) -> usize {
        32 * (2 + self.parents.len()) + self.committer.len()
    }

    fn write(rows: &[Self], group: &mut GroupWriter<'_>) -> Result<(), ParquetError> {
        group.required::<ByteArrayType>(rows.iter().map(|row| row.id.clone()))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.generation))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.time))?;
        group.list::<Int64Type>(rows.iter().map(|row| row.parent_positions.clone()))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.position))?;
        group.list::<ByteArrayType>(rows.iter().map(|row| row.parents.clone()))?;
        group.optional::<ByteArrayType>(rows.iter().map(|row| row.tree.clone()))?;
        group.required::<ByteArrayType>(rows.iter().map(|row| row.committer.clone()))?;
        group.optional::<ByteArrayType>(rows.iter().map(|row| row.link.map(|link| link.kind.name())))?;
        group.optional::<ByteArrayType>(
            rows.iter().map(|row| row.link.map(|link| link.target.as_bytes().to_vec())),
        )
    }

    fn read(mut group: Group) -> Result<Vec<Self>> {
        let GraphColumns { ids, generations, times, parent_positions } = GraphColumns::read(&mut group)?;
        let (positions, parents) = (group.required::<Int64Type>()?, group.list::<ByteArrayType>()?);
        let (trees, committers) = (group.optional::<ByteArrayType>()?, group.required::<ByteArrayType>()?);
        let links = read_links(&mut group)?;
        let row = |row: usize| Self {
            id: ids[row].clone(),
            generation: generations[row],
            time: times[row],
            parent_positions: parent_positions.row(row).to_vec(),
            position: positions[row] as Position,
            parents: parents.row(row).to_vec(),
            tree: trees[row].clone(),
            committer: committers[row].clone(),
            link: links.get(row).copied().flatten(),
        };
        Ok((0..group.rows()).map(row).collect())
    }
}

/// Returns the link of each row, or nothing if the group was written or read without them.
pub(crate) fn read_links(group: &mut Group) -> Result<Vec<Option<Link>>> {
    if !group.skip_to(LINK_COLUMN) {
        return Ok(Vec::new());
    }
    let kinds = group.optional::<ByteArrayType>()?;
    let targets = group.optional::<ByteArrayType>()?;
    let link = |(kind, target): (Option<ByteArray>, Option<ByteArray>)| {
        Some(Link { kind: LinkKind::named(kind?.data())?, target: CommitId::from_slice(target?.data())? })
    };
    Ok(kinds.into_iter().zip(targets).map(link).collect())
}

/// The first [`GRAPH_COLUMNS`] of a row group.
pub(crate) struct GraphColumns {
    pub(crate) ids: Vec<ByteArray>,
    pub(crate) generations: Vec<i64>,
    pub(crate) times: Vec<i64>,
    pub(crate) parent_positions: Lists<i64>,
}

impl GraphColumns {
    pub(crate) fn read(group: &mut Group) -> Result<Self> {
        Ok(Self {
            ids: group.required::<ByteArrayType>()?,
            generations: group.required::<Int64Type>()?,
            times: group.required::<Int64Type>()?,
            parent_positions: group.list::<Int64Type>()?,
        })
    }
}
