// Answers each request of the workload `unique-ids` with a write through ZooKeeper's own client.

import java.util.Scanner;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

public class Writer {
    public static void main(String[] arguments) throws Exception {
        ZooKeeper client = null;
        for (Scanner requests = new Scanner(System.in); requests.hasNextLine(); ) {
            String number = requests.nextLine().replaceAll(".*\"msg_id\":(\\d+).*", "$1");
            if (client == null) {
                client = new ZooKeeper(System.getenv("SPLITBRAIN_NODES"), 30_000, event -> {});
            }
            String reply;
            try {
                reply = "\"generate_ok\",\"id\":" + client.setData("/", new byte[0], -1).getVersion();
            } catch (KeeperException lost) {
                reply = "\"error\"";
            }
            System.out.println("{\"type\":" + reply + ",\"in_reply_to\":" + number + "}");
        }
    }
}
