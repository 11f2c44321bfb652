using Confluent.Kafka;
using RaftLog.Client;

namespace RaftLog.Exchange;

/// <summary>
/// Client authentication settings. <c>RAFTLOG_LOGIN</c> names a directory with credentials; if it is unset, clients do
/// not authenticate.
/// </summary>
internal static class Login
{
    private static readonly string? Folder = Environment.GetEnvironmentVariable("RAFTLOG_LOGIN")
        is { Length: > 0 } folder
        ? folder
        : null;

    /// <summary>The authentication arguments for Kafka's tools.</summary>
    internal static IEnumerable<string> ToolArguments =>
        Folder is null ? [] : ["--command-config", Path.Combine(Folder, "client.properties")];

    internal static RaftLogClientOptions Managed(string bootstrap) =>
        Folder is null
            ? new() { BootstrapServers = bootstrap }
            : new()
            {
                BootstrapServers = bootstrap,
                Tls = new() { CaFile = Path.Combine(Folder, "ca.crt") },
                Sasl = new()
                {
                    Mechanism = RaftLog.Client.SaslMechanism.ScramSha512,
                    Username = Read("name"),
                    Password = Read("password"),
                },
            };

    internal static ClientConfig Confluent(string bootstrap) =>
        Folder is null
            ? new() { BootstrapServers = bootstrap }
            : new()
            {
                BootstrapServers = bootstrap,
                SecurityProtocol = SecurityProtocol.SaslSsl,
                SslCaLocation = Path.Combine(Folder, "ca.crt"),
                SaslMechanism = global::Confluent.Kafka.SaslMechanism.ScramSha512,
                SaslUsername = Read("name"),
                SaslPassword = Read("password"),
            };

    private static string Read(string name) => File.ReadAllText(Path.Combine(Folder!, name)); // callers check Folder
}
