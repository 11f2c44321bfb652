using System.Globalization;
using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Hosting;

/// <summary>
/// The file <c>meta.properties</c> in the data directory, as Kafka's brokers have it. <c>kafka-metadata-quorum add-controller</c> reads the
/// directory id there, and the rest in the configuration of the broker it adds; this file is both.
/// </summary>
internal static class MetaProperties
{
    internal const string FileName = "meta.properties";

    /// <param name="node">The broker.</param>
    /// <param name="nodeUuid">The identity of its data directory.</param>
    /// <param name="clusterId">Its cluster.</param>
    /// <param name="location">The data directory's full path.</param>
    /// <param name="endpoint">Where clients find the broker; the tool insists on an address, and nobody uses it.</param>
    internal static byte[] Write(NodeId node, Guid nodeUuid, string clusterId, string location, BrokerEndpoint endpoint)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"""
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

            """);
        return Encoding.ASCII.GetBytes(text.ReplaceLineEndings("\n"));
    }

    /// <summary>Java reads these files as Latin-1, with backslashes as escapes.</summary>
    private static string Escape(string value)
    {
        var text = new StringBuilder();
        foreach (var c in value)
        {
            if (c == '\\') text.Append(@"\\");
            else if (c is < ' ' or > '~') text.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            else text.Append(c);
        }

        return text.ToString();
    }
}
