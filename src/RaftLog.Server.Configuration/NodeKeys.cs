using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.NodeOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>node</c>.</summary>
internal static class NodeKeys
{
    internal static SectionKey<BrokerOptions, NodeOptions> Section() =>
        new(
            "node",
            o => o.Node,
            "This broker's identity and data directory.",
            Key("id", new WholeNumber(0), o => o.Id, (o, v) => o.Id = v, "This broker's permanent id."),
            Key(
                "dataDir",
                new Text("a folder"),
                o => o.DataDir,
                (o, v) => o.DataDir = v,
                "The folder of logs and Raft state, relative to the working directory. `:memory:` keeps everything in memory: nothing touches a disk and nothing survives the process."
            ),
            TextKey(
                "rack",
                "a rack name",
                o => o.Rack,
                (o, v) => o.Rack = v,
                "The rack or zone of this broker. The replicas of a new partition are spread across racks, and consumers with the same `client.rack` fetch from this broker."
            )
        );
}
