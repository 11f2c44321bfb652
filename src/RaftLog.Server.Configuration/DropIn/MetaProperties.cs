using System.Globalization;
using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>
/// Generates a Kafka-style <c>meta.properties</c> for the data directory. <c>kafka-metadata-quorum add-controller</c>
/// reads the directory id from that file and everything else from the new voter's configuration file. The generated
/// file can be used as both of these files.
/// </summary>
internal static class MetaProperties
{
    internal const string FileName = "meta.properties";

    /// <param name="nodeUuid">The identity of its data directory.</param>
    /// <param name="clusterId">The cluster id.</param>
    /// <param name="location">The data directory's full path.</param>
    /// <param name="endpoint">The broker's client endpoint. The tool requires an address, but it is never used.</param>
    internal static byte[] Write(NodeId node, Guid nodeUuid, string clusterId, string location, BrokerEndpoint endpoint)
    {
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"""
            # For Kafka's tools; RaftLog writes this file and never reads it.
            #   kafka-metadata-quorum --bootstrap-server HOST:PORT --command-config THIS_FILE add-controller
            version=1
            cluster.id={clusterId}
            node.id={node}
            directory.id={nodeUuid.ToKafkaString()}
            process.roles=broker,controller
            metadata.log.dir={Escape(location)}
            controller.listener.names=CONTROLLER
            listeners=CONTROLLER://{endpoint.HostAndPort()}

            """
        );
        return Encoding.ASCII.GetBytes(text.ReplaceLineEndings("\n"));
    }

    /// <summary>Java reads these files as Latin-1, with backslashes as escapes.</summary>
    private static string Escape(string value)
    {
        var text = new StringBuilder();
        foreach (var c in value)
        {
            if (c == '\\')
                text.Append(@"\\");
            else if (c is < ' ' or > '~')
                text.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            else
                text.Append(c);
        }

        return text.ToString();
    }
}
