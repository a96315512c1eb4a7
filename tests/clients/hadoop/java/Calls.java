import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Serves a script's calls, so that one JVM runs many. A call is a line with a JSON array: a name and its arguments. */
final class Calls {
  interface Handler {
    Object answer(String name, List<String> arguments) throws Exception;
  }

  private Calls() {}

  /** Answers each call by a line of JSON with `result`, or with `error` and `trace`. Ends the process with its input. */
  static void serve(Handler handler) throws IOException {
    ObjectMapper json = new ObjectMapper();
    PrintStream answers = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    System.setOut(System.err);
    BufferedReader calls = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = calls.readLine(); line != null; line = calls.readLine()) {
      List<String> words = List.of(json.readValue(line, String[].class));
      Map<String, Object> answer;
      try {
        answer = Map.of("result", handler.answer(words.get(0), words.subList(1, words.size())));
      } catch (Exception error) {
        answer = Map.of("error", error.getClass().getName(), "trace", trace(error));
      }
      answers.println(json.writeValueAsString(answer));
    }
    System.exit(0);
  }

  static String trace(Throwable error) {
    StringWriter text = new StringWriter();
    error.printStackTrace(new PrintWriter(text));
    return text.toString();
  }
}
