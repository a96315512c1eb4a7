import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;

/** A real HDFS on loopback, with one data node and the directory /lake/main: Hdfs FOLDER synced|unsynced. */
void main(String[] arguments) throws Exception {
  Configuration settings = new HdfsConfiguration();
  settings.setInt("dfs.namenode.fs-limits.min-block-size", 0);
  // Clients ask for three copies. There is no other data node to add to an append.
  settings.setBoolean("dfs.client.block.write.replace-datanode-on-failure.enable", false);
  MiniDFSCluster cluster = new MiniDFSCluster.Builder(settings, new File(arguments[0]))
      .skipFsyncForTesting(!arguments[1].equals("synced"))
      .build();
  cluster.waitActive();
  cluster.getFileSystem().mkdirs(new Path("/lake/main"));
  int http = cluster.getNameNode().getHttpAddress().getPort();
  System.out.printf("HDFS is ready: http=127.0.0.1:%d rpc=127.0.0.1:%d%n", http, cluster.getNameNodePort());
  Thread.currentThread().join();
}
