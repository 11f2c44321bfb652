using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using RaftLog.Cli.Schemas;
using RaftLog.Schemas;

namespace RaftLog.Cli.Records;

/// <summary>
/// Prints matching records. Pipes and files receive the raw bytes; terminals receive their
/// <see cref="RecordText"/>, with control characters escaped.
/// </summary>
/// <param name="run">Provides the output.</param>
/// <param name="template">
/// The output template. Null prints the value, or all fields on one line with <c>--output wide</c>.
/// </param>
/// <param name="pattern">The pattern that the key or value must match, or null for all records.</param>
/// <param name="limit">The maximum number of records to print.</param>
internal sealed class RecordPrinter(Invocation run, RecordTemplate? template, Regex? pattern, long limit)
{
    internal const string Fields = "tpokvhdTKV";

    private static readonly RecordTemplate Plain = RecordTemplate.Parse(@"%v\n", Fields);
    private static readonly RecordTemplate Wide = RecordTemplate.Parse(@"%t/%p@%o\t%d\t%k\t%h\t%v\n", Fields);

    private readonly RecordTemplate _template = template ?? (run.Output.IsWide ? Wide : Plain);
    private readonly bool _isOneLine = template is null && run.Output.IsWide;
    private long _printed;

    internal bool IsLimitReached => _printed >= limit;

    internal required RecordDecoder Decoder { get; init; }

    /// <summary>The condition that the value must meet, or null for all records.</summary>
    internal FieldFilter? Where { get; init; }

    internal async ValueTask PrintAsync(ConsumedRecord<byte[], byte[]> stored)
    {
        var decoded = await Decoder.DecodeAsync(stored);
        var record = decoded.ApplyTo(stored);
        if (pattern is not null && !Matches(pattern, record.Key) && !Matches(pattern, record.Value))
            return;
        if (Where?.Matches(record.Value, decoded.Value?.Type == ParsedSchema.ProtobufType) == false)
            return;
        _printed++;
        if (!run.Output.IsHumanReadable)
        {
            var row = new Row
            {
                { "topic", record.Topic },
                { "partition", record.Partition },
                { "offset", record.Offset },
                { "timestamp", record.Timestamp },
            };
            run.Output.Add(decoded.AddTo(RecordJson.WithContent(row, stored.Key, stored.Value, stored.Headers)));
            return;
        }

        foreach (var (field, text, encoding) in _template.Parts)
        {
            if (field == '\0')
                run.Output.Raw.Write(text);
            else if (_isOneLine && field == 'v' && record.Value is null)
                run.Output.Raw.Write("(tombstone)"u8);
            else
                Write(encoding?.Encode(BytesOf(field, record)) ?? BytesOf(field, record));
        }
    }

    private static bool Matches(Regex pattern, byte[]? bytes)
    {
        if (bytes is null)
            return false;
        var stored = Encoding.UTF8.GetString(bytes);
        return pattern.IsMatch(stored)
            || (
                RecordText.IsJson(stored)
                && RecordText.Of(stored) is var shown
                && (pattern.IsMatch(shown) || pattern.IsMatch(RecordText.Spaced(shown)))
            );
    }

    private static byte[] Readable(byte[] bytes) =>
        Utf8.IsValid(bytes) ? Encoding.UTF8.GetBytes(RecordText.Of(Encoding.UTF8.GetString(bytes))) : bytes;

    private static byte[] BytesOf(char field, in ConsumedRecord<byte[], byte[]> record) =>
        field switch
        {
            'k' => record.Key ?? [],
            'v' => record.Value ?? [],
            'h' =>
            [
                .. record.Headers.SelectMany(
                    static (header, i) =>
                        Encoding.UTF8.GetBytes($"{(i > 0 ? "," : "")}{header.Key}=").Concat(header.Value ?? [])
                ),
            ],
            't' => Encoding.UTF8.GetBytes(record.Topic),
            'd' => Encoding.UTF8.GetBytes(DisplayFormat.Time(record.Timestamp)),
            'K' => BytesOf(record.Key?.Length ?? -1),
            'V' => BytesOf(record.Value?.Length ?? -1),
            'p' => BytesOf(record.Partition),
            'o' => BytesOf(record.Offset),
            _ => BytesOf(record.Timestamp.ToUnixTimeMilliseconds()),
        };

    private static byte[] BytesOf(long number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    private void Write(byte[] bytes) =>
        run.Output.Raw.Write(
            _isOneLine || run.CliEnvironment.IsStdoutTerminal
                ? Encoding.UTF8.GetBytes(
                    SafeText.Escape(
                        run.CliEnvironment.IsStdoutTerminal ? Readable(bytes) : bytes,
                        keepsLayout: !_isOneLine
                    )
                )
                : bytes
        );
}
