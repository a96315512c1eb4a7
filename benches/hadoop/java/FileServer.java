import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The floor of reads: serves a folder on loopback by HTTP and sendfile. FileServer FOLDER PORT. */
public final class FileServer {
  private FileServer() {}

  public static void main(String[] arguments) throws IOException {
    Path folder = Path.of(arguments[0]).toRealPath();
    ExecutorService threads = Executors.newCachedThreadPool();
    try (ServerSocketChannel listener = ServerSocketChannel.open()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[1])), 1024);
      while (true) {
        SocketChannel connection = listener.accept();
        threads.execute(() -> serve(folder, connection));
      }
    }
  }

  private static void serve(Path folder, SocketChannel connection) {
    try (connection) {
      connection.setOption(StandardSocketOptions.TCP_NODELAY, true);
      var lines = new BufferedReader(new InputStreamReader(Channels.newInputStream(connection), StandardCharsets.US_ASCII));
      String target = null;
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (target == null) {
          target = line.split(" ")[1];
        } else if (line.isEmpty()) {
          Path file = folder.resolve(target.substring(1)).normalize();
          if (!file.startsWith(folder)) {
            throw new IOException("outside of the folder: " + target);
          }
          send(file, connection);
          target = null;
        }
      }
    } catch (IOException error) {
      System.err.println(error);
    }
  }

  private static void send(Path file, SocketChannel connection) throws IOException {
    try (FileChannel content = FileChannel.open(file)) {
      long size = content.size();
      connection.write(StandardCharsets.US_ASCII.encode("HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n"));
      for (long sent = 0; sent < size; ) {
        sent += content.transferTo(sent, size - sent, connection);
      }
    }
  }
}
