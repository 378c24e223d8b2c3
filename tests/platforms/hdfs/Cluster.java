//  Cluster: runs Hadoop's mini cluster and Hadoop's own clients for hdfs.sh
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: Cluster FOLDER FOLLOW
//
//  With FOLLOW 1, data nodes follow a failover by themselves. With 0, it breaks their transfers.
//
//  All servers listen at 127.0.0.1, on fixed ports, so the program needs a network namespace of
//  its own. The web servers of the name nodes 0 and 1 have the ports 9870 and 9880. The data nodes
//  are called node1 to node3, and these names must resolve. Blocks have 64 KiB. Port 9890 is a web
//  server of Hadoop that demands Kerberos.
//
//  A POST to port 9800 runs a command of `run`, with a word on each line of the body. The answer is
//  its output, or its exception with status 500.

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.DataOutputStream;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.FsShell;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.MiniDFSNNTopology;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.tools.DFSAdmin;
import org.apache.hadoop.http.HttpServer2;
import org.apache.hadoop.security.AuthenticationFilterInitializer;
import org.apache.hadoop.util.Tool;
import org.apache.hadoop.util.ToolRunner;

public class Cluster {
    private final Configuration settings = new Configuration();
    private final Map<String, FSDataOutputStream> writers = new HashMap<>();
    private final MiniDFSCluster cluster;
    private final FileSystem files;
    private MiniDFSCluster.DataNodeProperties stopped;

    Cluster(File folder, boolean follow) throws IOException {
        settings.set("dfs.blocksize", "65536");
        settings.set("dfs.namenode.fs-limits.min-block-size", "0");
        settings.set("dfs.heartbeat.interval", "1");
        settings.set("dfs.ha.tail-edits.period", "1");
        settings.set("dfs.namenode.delegation.token.always-use", "true");
        settings.set("dfs.client.failover.proxy.provider.shop",
            "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider");
        if (follow)
            settings.set("fs.defaultFS", "hdfs://shop");
        MiniDFSNNTopology.NSConf service = new MiniDFSNNTopology.NSConf("shop")
            .addNN(new MiniDFSNNTopology.NNConf("one").setHttpPort(9870).setIpcPort(8020))
            .addNN(new MiniDFSNNTopology.NNConf("two").setHttpPort(9880).setIpcPort(8030));
        cluster = new MiniDFSCluster.Builder(settings, folder)
            .nnTopology(new MiniDFSNNTopology().addNameservice(service))
            .numDataNodes(3).hosts(new String[] {"node1", "node2", "node3"}).build();
        cluster.transitionToActive(0);
        cluster.waitActive();
        settings.set("fs.defaultFS", "hdfs://shop");
        files = FileSystem.get(settings);
    }

    //  Starts a web server with the filter that guards a name node with Kerberos. It needs a key
    //  table, but no KDC as long as no client has a ticket.
    static void demandKerberos(File folder) throws IOException {
        File table = new File(folder, "keytab");
        try (DataOutputStream out = new DataOutputStream(new FileOutputStream(table))) {
            out.writeShort(0x502);   //  Version of the format
            out.writeInt(54);        //  Size of the entry
            out.writeShort(2);       //  Parts of the name behind the realm
            for (String part : new String[] {"TEST", "HTTP", "localhost"})
                out.writeUTF(part);
            out.writeInt(1);         //  Type of the name
            out.writeInt(0);         //  Time
            out.writeByte(1);        //  Version of the key
            out.writeShort(17);      //  AES with 128 bits
            out.writeUTF("0123456789abcdef");
        }
        System.setProperty("java.security.krb5.realm", "TEST");
        System.setProperty("java.security.krb5.kdc", "127.0.0.1");
        Configuration guarded = new Configuration();
        guarded.set("hadoop.http.filter.initializers", AuthenticationFilterInitializer.class.getName());
        guarded.set("hadoop.http.authentication.type", "kerberos");
        guarded.set("hadoop.http.authentication.kerberos.principal", "HTTP/localhost@TEST");
        guarded.set("hadoop.http.authentication.kerberos.keytab", table.getPath());
        new HttpServer2.Builder().setName("hdfs").setConf(guarded)
            .addEndpoint(URI.create("http://127.0.0.1:9890")).build().start();
    }

    String run(String[] words) throws Exception {
        String[] rest = Arrays.copyOfRange(words, 1, words.length);
        switch (words[0]) {
            case "dfs" -> runTool(new FsShell(), rest);
            case "dfsadmin" -> runTool(new DFSAdmin(), rest);
            case "put" -> FileUtil.copy(new File(rest[0]), files, new Path(rest[1]), false, settings);
            case "get" -> FileUtil.copy(files, new Path(rest[0]), new File(rest[1]), false, settings);
            case "active" -> cluster.transitionToActive(Integer.parseInt(rest[0]));
            case "standby" -> cluster.transitionToStandby(Integer.parseInt(rest[0]));
            case "stop-name" -> cluster.shutdownNameNode(Integer.parseInt(rest[0]));
            case "start-name" -> cluster.restartNameNode(Integer.parseInt(rest[0]), true);
            case "stop-data" -> stopDataNode(Integer.parseInt(rest[0]));
            case "start-data" -> {
                cluster.restartDataNode(stopped, true);
                cluster.waitActive();
            }
            case "write" -> write(rest[0], rest[1]);
            case "close" -> writers.remove(rest[0]).close();
            case "try" -> {
                return tryOperations(URI.create(rest[0]));
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
        return "";
    }

    void runTool(Tool tool, String[] words) throws Exception {
        Configuration own = new Configuration(settings);
        own.set("fs.hdfs.impl.disable.cache", "true");
        if (ToolRunner.run(own, tool, words) != 0)
            throw new IOException("the tool has failed: see the log of the cluster");
    }

    //  Stops the data node with a given web port. The name nodes go on offering it for ten minutes.
    void stopDataNode(int port) {
        DataNode node = cluster.getDataNodes().stream()
            .filter(each -> each.getInfoPort() == port).findFirst().orElseThrow();
        stopped = cluster.stopDataNode(cluster.getDataNodes().indexOf(node));
    }

    //  Writes a line to a file that stays open, as a collector of logs does.
    void write(String path, String line) throws IOException {
        if (!writers.containsKey(path))
            writers.put(path, files.create(new Path(path)));
        writers.get(path).write((line + "\n").getBytes(StandardCharsets.UTF_8));
        writers.get(path).hflush();
    }

    //  Runs six operations of Hadoop's WebHDFS client in a new folder, and returns what they yield.
    String tryOperations(URI folder) throws IOException {
        StringBuilder said = new StringBuilder();
        try (FileSystem web = FileSystem.newInstance(folder, new Configuration())) {
            Path file = new Path(folder.getPath(), "a b=ü");
            try (FSDataOutputStream out = web.create(file, true, 4096, (short) 2, 65536)) {
                out.write("0123456789".repeat(10000).getBytes(StandardCharsets.UTF_8));
            }
            said.append("create\n");
            try (FSDataInputStream in = web.open(file)) {
                in.seek(99993);
                said.append("open " + new String(in.readAllBytes(), StandardCharsets.UTF_8) + "\n");
            }
            FileStatus status = web.getFileStatus(file);
            said.append("status " + status.isFile() + " " + status.getLen() + " "
                + status.getBlockSize() + "\n");
            for (FileStatus each : web.listStatus(file.getParent()))
                said.append("list " + each.getPath().getName() + " " + each.getLen() + "\n");
            for (BlockLocation block : web.getFileBlockLocations(file, 0, status.getLen()))
                said.append("block " + block.getOffset() + " " + block.getLength() + "\n");
            try {
                web.getFileStatus(new Path(folder.getPath(), "none"));
            } catch (FileNotFoundException missing) {
                said.append("missing " + missing.getMessage() + "\n");
            }
        }
        return said.toString();
    }

    void answer(HttpExchange exchange) throws IOException {
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        String said;
        int status = 200;
        try {
            said = run(body.split("\n"));
        } catch (Exception | AssertionError failure) {
            said = failure + "\n";
            status = 500;
        }
        exchange.sendResponseHeaders(status, 0);
        exchange.getResponseBody().write(said.getBytes(StandardCharsets.UTF_8));
        exchange.close();
    }

    public static void main(String[] words) {
        try {
            Cluster self = new Cluster(new File(words[0]), words[1].equals("1"));
            demandKerberos(new File(words[0]));
            HttpServer control = HttpServer.create(new InetSocketAddress("127.0.0.1", 9800), 0);
            control.createContext("/", self::answer);
            control.start();
            System.out.println("the cluster is ready");
        } catch (Throwable failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);  //  The threads of the servers would keep the program alive
        }
    }
}
