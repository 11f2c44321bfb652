using System.Text;
using RaftLog.Records;

namespace RaftLog.Exchange.Clients;

/// <summary>
/// A client in another language, run as <c>SCRIPT write|read BOOTSTRAP TOPIC CODEC|COUNT</c>. The script reads and
/// prints JSON lines.
/// </summary>
/// <param name="name">The client.</param>
/// <param name="lacks">The reason that the client is unavailable on this machine; null if it is available.</param>
/// <param name="bootstrap">The broker.</param>
/// <param name="codecs">The supported compression codecs.</param>
/// <param name="command">The interpreter and the script's path.</param>
internal sealed class ScriptClient(
    string name,
    string? lacks,
    string bootstrap,
    IReadOnlyList<CompressionCodec> codecs,
    params string[] command
) : ExchangeClient
{
    internal override string Name => name;

    internal override string? Lacks => lacks;

    internal override IReadOnlyList<CompressionCodec> Codecs => codecs;

    internal override Task WriteAsync(string topic, CompressionCodec codec, IReadOnlyList<ExchangedRecord> records) =>
        RunAsync(
            string.Concat(records.Select(static r => r.ToJson() + "\n")),
            "write",
            topic,
            $"{codec}".ToLowerInvariant()
        );

    internal override async Task<IReadOnlyList<ExchangedRecord>> ReadAsync(string topic, int count) =>
        [
            .. Encoding
                .UTF8.GetString(await RunAsync("", "read", topic, $"{count}"))
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(ExchangedRecord.FromJson),
        ];

    private Task<byte[]> RunAsync(string input, string verb, string topic, string last) =>
        Tool.RunAsync([.. command, verb, bootstrap, topic, last], input);
}
