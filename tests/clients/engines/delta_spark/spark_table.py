"""A Delta table that Spark reaches by WebHDFS."""

from files import Files


class SparkTable:
    def __init__(self, spark, lake):
        self.spark, self.lake = spark, lake

    def sql(self, ref, statement):
        """Returns the rows of a statement, in which `@table` stands for the table at the ref."""
        name = f"delta.`webhdfs://{self.lake.gateway.http}/{self.lake.name}/{ref}/events`"
        return self.spark.sql(statement.replace("@table", name)).collect()

    def write(self, branch, *statements):
        """Returns the new commit."""
        for statement in statements:
            self.sql(branch, statement)
        return self.lake.commit(branch)

    def create(self, definition, properties):
        pairs = ", ".join(f"'{name}' = '{value}'" for name, value in properties.items())
        self.write("main", f"CREATE TABLE @table {definition}" + (f" TBLPROPERTIES ({pairs})" if pairs else ""))

    def merge(self, source, branch="main"):
        """Returns the new commit."""
        self.lake.run("merge", self.lake.address(source), branch, "--tables", "combine")
        return self.lake.head(branch)

    def revert_merge(self, commit, branch="main"):
        self.lake.run("revert", self.lake.address(branch), commit, "--parent", "1", "--tables", "combine")

    def features(self, ref):
        return set(self.sql(ref, "DESCRIBE DETAIL @table")[0].tableFeatures)

    def files(self, ref):
        return Files(self.lake).read(f"{ref}/events")
