using System.Globalization;
using System.Text;
using RaftLog.Records;

namespace RaftLog.Exchange.Clients;

/// <summary>kcat, which gives all records of a run the same headers, and prints records with their lengths.</summary>
internal sealed class KcatClient(string bootstrap) : ExchangeClient
{
    private const string Tombstone = "-1";

    internal override string Name => "kcat";

    internal override string? Lacks => Programs.Find("kcat") is null ? "kcat is not installed" : null;

    internal override IReadOnlyList<ExchangedRecord> Records => Samples.Text;

    internal override bool SetsTimestamps => false;

    internal override async Task WriteAsync(
        string topic,
        CompressionCodec codec,
        IReadOnlyList<ExchangedRecord> records
    )
    {
        foreach (var record in records)
        {
            List<string> arguments =
            [
                "-b",
                bootstrap,
                "-P",
                "-t",
                topic,
                "-p",
                "0",
                "-z",
                $"{codec}".ToLowerInvariant(),
                "-X",
                "acks=all",
            ];
            // Header values in the text samples are never null.
            foreach (var header in record.Headers)
                arguments.AddRange(["-H", $"{header.Key}={Encoding.UTF8.GetString(header.Value!)}"]);
            var value = record.Value is { } bytes ? Encoding.UTF8.GetString(bytes) : "";

            // With -Z, an empty value after the separator is a tombstone.
            if (record.Key is { } key)
                await Tool.RunAsync(
                    ["kcat", .. arguments, "-Z", "-K", "\t"],
                    $"{Encoding.UTF8.GetString(key)}\t{value}\n"
                );
            else
                await Tool.RunAsync(["kcat", .. arguments], $"{value}\n");
        }
    }

    internal override async Task<IReadOnlyList<ExchangedRecord>> ReadAsync(string topic, int count)
    {
        var output = await Tool.RunAsync([
            "kcat",
            "-b",
            bootstrap,
            "-C",
            "-t",
            topic,
            "-p",
            "0",
            "-o",
            "beginning",
            "-e",
            "-q",
            "-f",
            "%T %K %S %h\n%k%s\n",
        ]);
        var records = new List<ExchangedRecord>();
        for (var at = 0; at < output.Length; )
        {
            var head = Encoding.UTF8.GetString(output, at, Array.IndexOf(output, (byte)'\n', at) - at).Split(' ', 4);
            at = Array.IndexOf(output, (byte)'\n', at) + 1;
            var key = Take(head[1]);
            var value = Take(head[2]);
            at++; // skip the newline
            records.Add(
                new ExchangedRecord(key, value, long.Parse(head[0], CultureInfo.InvariantCulture), HeadersIn(head[3]))
            );

            byte[]? Take(string length)
            {
                if (length == Tombstone)
                    return null;
                var bytes = output.AsSpan(at, int.Parse(length, CultureInfo.InvariantCulture)).ToArray();
                at += bytes.Length;
                return bytes;
            }
        }

        return records;
    }

    private static List<RecordHeader> HeadersIn(string text) =>
        [
            .. text.Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(static h => h.Split('='))
                .Select(static h => new RecordHeader(h[0], Encoding.UTF8.GetBytes(h[1]))),
        ];
}
