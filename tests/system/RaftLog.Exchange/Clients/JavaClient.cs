using System.Globalization;
using System.Text;
using RaftLog.Records;

namespace RaftLog.Exchange.Clients;

/// <summary>Kafka's Java client, through the console tools.</summary>
internal sealed class JavaClient(string bootstrap) : ExchangeClient
{
    private const string Nothing = "<null>";

    internal override string Name => "Java's console tools";

    internal override string? Lacks => Tool.LacksKafka;

    internal override IReadOnlyList<ExchangedRecord> Records => Samples.Text;

    internal override bool SetsTimestamps => false;

    internal override Task WriteAsync(string topic, CompressionCodec codec, IReadOnlyList<ExchangedRecord> records) =>
        RunAsync(
            "ConsoleProducer",
            string.Concat(
                records.Select(static r =>
                    $"{string.Join(',', r.Headers.Select(static h => $"{h.Key}:{TextOf(h.Value)}"))}\t{TextOf(r.Key)}\t{TextOf(r.Value)}\n"
                )
            ),
            [
                "--topic",
                topic,
                "--compression-codec",
                $"{codec}".ToLowerInvariant(),
                "--reader-property",
                "parse.headers=true",
                "--reader-property",
                "parse.key=true",
                "--reader-property",
                $"null.marker={Nothing}",
            ]
        );

    internal override async Task<IReadOnlyList<ExchangedRecord>> ReadAsync(string topic, int count)
    {
        var output = await RunAsync(
            "consumer.ConsoleConsumer",
            "",
            [
                "--topic",
                topic,
                "--partition",
                "0",
                "--offset",
                "earliest",
                "--max-messages",
                $"{count}",
                "--formatter-property",
                "print.timestamp=true",
                "--formatter-property",
                "print.headers=true",
                "--formatter-property",
                "print.key=true",
                "--formatter-property",
                $"null.literal={Nothing}",
            ]
        );
        return
        [
            .. Encoding
                .UTF8.GetString(output)
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line =>
                {
                    var fields = line.Split('\t');
                    var time = long.Parse(fields[0].Split(':')[1], CultureInfo.InvariantCulture);
                    return new ExchangedRecord(BytesOf(fields[2]), BytesOf(fields[3]), time, HeadersIn(fields[1]));
                }),
        ];
    }

    private Task<byte[]> RunAsync(string tool, string input, string[] arguments) =>
        Tool.RunAsync(Tool.OfKafka(tool, bootstrap, arguments), input);

    private static List<RecordHeader> HeadersIn(string text) =>
        text == "NO_HEADERS"
            ? []
            :
            [
                .. text.Split(',')
                    .Select(static h => h.Split(':'))
                    .Select(static h => new RecordHeader(h[0], BytesOf(h[1]))),
            ];

    private static string TextOf(byte[]? bytes) => bytes is null ? Nothing : Encoding.UTF8.GetString(bytes);

    private static byte[]? BytesOf(string text) => text == Nothing ? null : Encoding.UTF8.GetBytes(text);
}
