using System.Text;
using RaftLog.Cli.Schemas;
using RaftLog.Records;

namespace RaftLog.Cli.Records;

/// <summary><c>raftlog produce</c></summary>
internal sealed class Produce : Verb
{
    private const string FormatHelp =
        @"The input format. lines (default): each line is a value. raw: the entire input is one value. json: each line is a record as printed by consume -o jsonl. csv: each row below the header is a JSON object. Or a line template such as '%k\t%v', "
        + "with %k for the key, %v for the value and %p for the partition. %k and %v may be followed by {hex} or {base64}. A template without %v produces tombstones.";

    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");
    private readonly Option<string?> _key = Values.Of<string?>(
        "--key",
        "KEY",
        "The key for records that have no key in the input.",
        static text => RequireUtf8(Values.NotEmpty(text), "%k{hex} in a --format template"),
        "-k"
    );
    private readonly Option<string?> _keyColumn = Values.Text(
        "--key-column",
        "NAME",
        "With --format csv, the column that has the keys."
    );
    private readonly Option<KeyValuePair<string, string>[]> _headers = Values.Repeatable(
        "--header",
        "NAME=VALUE",
        "A header to add to every record. Can be repeated.",
        static text => Values.ParsePair(RequireUtf8(text, "--format json")),
        "-H"
    );
    private readonly Option<int?> _partition = Values.Number(
        "--partition",
        "Write all records to this partition. Default: partition by key.",
        0,
        int.MaxValue,
        "-p"
    );
    private readonly Option<bool> _repartition = new("--repartition")
    {
        Description = "Ignore the partitions in the input, and partition by key.",
    };
    private readonly Option<byte[]?> _delimiter = Values.Of<byte[]?>(
        "--delimiter",
        "TEXT",
        @"The text between records, such as '\0' or ';;'. Default: a line break. With --format csv, the character between fields, which is otherwise detected.",
        RecordTemplate.Unescape,
        "-D"
    );
    private readonly Option<string?> _file = Values.Text("--file", "FILE", "Read this file instead of stdin.");
    private readonly Option<InputFormat?> _format = Values.Of<InputFormat?>(
        "--format",
        "FORMAT",
        FormatHelp,
        ParseFormat,
        "-f"
    );
    private readonly Option<CompressionCodec> _compression = RecordSink.CompressionOption();
    private readonly EncodingOptions _valueSchema;
    private readonly EncodingOptions _keySchema;

    public Produce()
        : base(
            "produce",
            "Produce records from stdin or a file, one per non-empty line.\nThe producer is idempotent and keeps the order within each partition. Only acknowledged records are reported as written.",
            "echo hello | raftlog produce orders",
            "echo 'k7:seven apples' | raftlog produce orders -f '%k:%v' -H source=shop",
            """echo '{"key": "k8", "value": {"apples": 8}}' | raftlog produce orders -f json"""
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_key);
        Add(_keyColumn);
        Add(_headers);
        Add(_partition);
        Add(_repartition);
        Add(_file);
        Add(_format);
        Add(_delimiter);
        Add(_compression);
        (_valueSchema, _keySchema) = (new(this, isKey: false), new(this, isKey: true));
    }

    internal override async Task RunAsync(Invocation run)
    {
        CheckOptions(run);
        var topic = run.Get(_topic);
        await using var file = OpenFile(run);
        var client = await run.ConnectAsync();
        var (encodeKey, encodeValue) = (
            await _keySchema.CreateEncoderAsync(run),
            await _valueSchema.CreateEncoderAsync(run, isCsvRow: run.Get(_format) is { IsCsv: true })
        );
        var isTyped = file is null && run.CliEnvironment.IsStdinTerminal;
        if (isTyped)
            run.Terminal.WriteInfo(
                $"Type one record per line. To finish, press {(OperatingSystem.IsWindows() ? "Ctrl-Z" : "Ctrl-D")}."
            );
        var records = EncodedRecordsOf(file ?? run.CliEnvironment.In);
        if (run.IsDryRun)
        {
            var count = await CheckAsync(client, topic, records, run.Token);
            WrittenRecords.PrintPlanned(
                run,
                topic,
                count,
                $"Would write {DisplayFormat.Count(count, "record")} to topic {topic}."
            );
            return;
        }

        // A table is corrected and saved as a whole, so its import could not resume after an invalid row.
        if (file is { CanSeek: true } && run.Get(_format) is { IsCsv: true })
        {
            await using var again = OpenFile(run);
            try
            {
                await CheckAsync(client, topic, EncodedRecordsOf(again!), run.Token);
            }
            catch (CliException)
            {
                run.Terminal.WriteLines("No record was written.");
                throw;
            }
        }

        await RecordSink.WriteAsync(run, client, topic, run.Get(_compression), records, showsProgress: !isTyped);

        IAsyncEnumerable<OutgoingRecord> EncodedRecordsOf(Stream input) =>
            ReadAsync(run, input)
                .Select(each =>
                    each with
                    {
                        Key = encodeKey(each.Key, each.DecodedKey, each.Line),
                        Value = encodeValue(each.Value, each.DecodedValue, each.Line),
                    }
                );
    }

    private FileStream? OpenFile(Invocation run) =>
        run.Get(_file) is { } path and not "-" ? UserFile.Open("--file", run.CliEnvironment.FullPath(path)) : null;

    private void CheckOptions(Invocation run)
    {
        var isCsv = run.Get(_format) is { IsCsv: true };
        if (run.Get(_repartition) && run.Has(_partition))
            throw run.UsageError("--repartition cannot be combined with --partition.");
        if (run.Has(_keyColumn) && !isCsv)
            throw run.UsageError("--key-column needs --format csv.");
        if (
            run.Has(_delimiter)
            && isCsv
            && run.Get(_delimiter) is not [< 0x80 and not ((byte)'"' or (byte)'\r' or (byte)'\n')]
        )
            throw run.UsageError(@"With --format csv, --delimiter is one character, such as ';' or '\t'.");
        if (run.Has(_delimiter) && !isCsv && run.Get(_format) is { ReadLine: null })
            throw run.UsageError(
                "--delimiter cannot be combined with --format raw, which sends the input as one record."
            );
    }

    /// <returns>The number of records.</returns>
    private static async Task<long> CheckAsync(
        RaftLogClient client,
        string topic,
        IAsyncEnumerable<OutgoingRecord> records,
        CancellationToken ct
    )
    {
        var (count, highest) = (0L, -1);
        await foreach (var record in records)
            (count, highest) = (count + 1, Math.Max(highest, record.Partition ?? -1));
        try
        {
            if (highest > 0)
                RecordSink.CheckPartition(
                    topic,
                    highest,
                    (await client.Admin.DescribeTopicAsync(topic, ct)).Partitions.Count
                );
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnknownTopicOrPartition)
        {
            // A missing topic does not fail a dry run. A real run may auto-create the topic, with the brokers' default
            // partition count.
        }

        return count;
    }

    private static InputFormat ParseFormat(string text) =>
        text switch
        {
            "lines" => InputFormat.Lines,
            "raw" => new InputFormat(ReadLine: null),
            "json" or "jsonl" => new InputFormat(RecordJson.Read),
            "csv" => new InputFormat(ReadLine: null, IsCsv: true),
            _ when text.Contains('%') => new InputFormat(new LineFormat(text).Read),
            _ => throw new FormatException(@"lines, raw, json, csv, or a template such as '%k\t%v'"),
        };

    /// <summary>The runtime has replaced the invalid bytes of an argument with U+FFFD.</summary>
    private static string RequireUtf8(string argument, string alternative) =>
        argument.Contains('\uFFFD')
            ? throw new FormatException($"UTF-8 text; for other bytes, use {alternative}")
            : argument;

    private async IAsyncEnumerable<OutgoingRecord> ReadAsync(Invocation run, Stream input)
    {
        var (key, partition) = (run.Get(_key) is { } text ? Encoding.UTF8.GetBytes(text) : null, run.Get(_partition));
        RecordHeader[] headers =
        [
            .. run.Get(_headers)
                .Select(static header => new RecordHeader(header.Key, Encoding.UTF8.GetBytes(header.Value))),
        ];
        if (run.Get(_format) is { IsCsv: true })
        {
            var csv = new CsvInput(run.Get(_file) ?? "the input", run.Get(_keyColumn));
            await foreach (
                var row in csv.ReadAsync(input, run.Has(_delimiter) ? (char?)run.Get(_delimiter)?[0] : null, run.Token)
            )
                yield return ApplyOptions(row);
            yield break;
        }

        if ((run.Get(_format) ?? InputFormat.Lines).ReadLine is not { } read)
        {
            yield return ApplyOptions(new OutgoingRecord(null, await InputLines.ReadAllAsync(input, run.Token)));
            yield break;
        }

        await foreach (
            var (number, line) in InputLines.ReadAsync(
                input,
                run.Has(_delimiter) ? run.Get(_delimiter) : null,
                run.Token
            )
        )
        {
            OutgoingRecord record;
            try
            {
                record = read(line);
            }
            catch (FormatException) when (line.AsSpan().Trim(" \t\r\n"u8).IsEmpty)
            {
                // A blank line that is not a record is skipped like an empty line.
                continue;
            }
            catch (FormatException e)
            {
                throw new CliException(
                    ExitCode.Failed,
                    $"Line {number} of {run.Get(_file) ?? "the input"} is not a valid record.",
                    e.Message,
                    "Fix the line, and send the records that were not written. --dry-run validates the input without writing."
                );
            }

            yield return ApplyOptions(record with { Line = number });
        }

        OutgoingRecord ApplyOptions(OutgoingRecord parsed) =>
            parsed with
            {
                Key = parsed.Key ?? key,
                Partition = run.Get(_repartition) ? null : partition ?? parsed.Partition,
                Headers = parsed.Headers is null ? headers : [.. parsed.Headers, .. headers],
            };
    }

    /// <param name="ReadLine">Parses a line into a record. Null if the input is not read by lines.</param>
    /// <param name="IsCsv">True for CSV, whose rows can span lines.</param>
    private sealed record InputFormat(Func<byte[], OutgoingRecord>? ReadLine, bool IsCsv = false)
    {
        internal static InputFormat Lines { get; } = new(static line => new OutgoingRecord(null, line));
    }
}
