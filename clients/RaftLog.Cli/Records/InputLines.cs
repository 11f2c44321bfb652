using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;

namespace RaftLog.Cli.Records;

/// <summary>
/// Splits input into records. Bytes pass through unchanged, unless a byte order mark indicates an encoding other than
/// UTF-8.
/// </summary>
internal static class InputLines
{
    /// <summary>
    /// The size limit of an input record. It is larger than brokers accept, but small enough to buffer.
    /// </summary>
    internal const int RecordBytesMax = 64 << 20;

    private static readonly StreamPipeReaderOptions ReaderOptions = new(bufferSize: 64 << 10, leaveOpen: true);

    /// <summary>UTF-32 comes before UTF-16, because its little-endian byte order mark starts with UTF-16's.</summary>
    private static readonly Encoding[] BomEncodings =
    [
        Encoding.UTF8,
        new UTF32Encoding(false, true, true),
        new UTF32Encoding(true, true, true),
        new UnicodeEncoding(false, true, true),
        new UnicodeEncoding(true, true, true),
    ];

    /// <summary>
    /// Yields each line as soon as it is complete, without LF or CRLF. Empty lines are skipped but still advance the
    /// line number. With a <paramref name="delimiter"/>, only that delimiter ends a line.
    /// </summary>
    /// <exception cref="CliException">A line is too long, or the text does not match its byte order mark.</exception>
    internal static async IAsyncEnumerable<(long Number, byte[] Line)> ReadAsync(
        Stream input,
        byte[]? delimiter,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var ending = delimiter ?? [(byte)'\n'];
        var reader = await SkipBomAsync(
            PipeReader.Create(input, ReaderOptions),
            mayBeBinary: delimiter is not null,
            ct
        );
        var (number, searched) = (0L, 0L);
        while (true)
        {
            var read = await NextAsync(reader, ct);
            var rest = read.Buffer;
            while (Find(rest.Slice(searched), ending) is { } end)
            {
                number++;
                if (ToLine(rest.Slice(0, end)) is { Length: > 0 } line)
                    yield return (number, line);
                (rest, searched) = (rest.Slice(rest.GetPosition(ending.Length, end)), 0);
            }

            if (read.IsCompleted)
            {
                if (ToLine(rest) is { Length: > 0 } last)
                    yield return (number + 1, last);
                yield break;
            }

            // The next read may complete a delimiter.
            searched = Math.Max(0, rest.Length - ending.Length + 1);
            CheckLength(rest.Length, $"Line {number + 1}");
            reader.AdvanceTo(rest.Start, rest.End);
        }

        byte[] ToLine(ReadOnlySequence<byte> line) => delimiter is null ? TrimCarriageReturn(line) : line.ToArray();
    }

    /// <summary>Returns the text without its byte order mark.</summary>
    internal static Task<PipeReader> OpenAsUtf8Async(Stream input, CancellationToken ct) =>
        SkipBomAsync(PipeReader.Create(input, ReaderOptions), mayBeBinary: false, ct);

    /// <summary>Reads the entire input unchanged.</summary>
    internal static async Task<byte[]> ReadAllAsync(Stream input, CancellationToken ct)
    {
        var reader = PipeReader.Create(input, ReaderOptions);
        while (true)
        {
            var read = await NextAsync(reader, ct);
            CheckLength(read.Buffer.Length, "The input");
            if (read.IsCompleted)
                return read.Buffer.ToArray();
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    private static async Task<PipeReader> SkipBomAsync(PipeReader reader, bool mayBeBinary, CancellationToken ct)
    {
        while (true)
        {
            var read = await NextAsync(reader, ct);
            var head = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, 4)).ToArray();
            if (
                !read.IsCompleted
                && Array.Exists(BomEncodings, encoding =>
                    encoding.Preamble.Length > head.Length && encoding.Preamble.StartsWith(head)
                )
            )
            {
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            var bomEncoding = Array.Find(BomEncodings, encoding => head.AsSpan().StartsWith(encoding.Preamble));
            if (bomEncoding is null && !mayBeBinary && head is [not 0, 0, not 0, 0] or [0, not 0, 0, not 0])
                throw EncodingError("Every second byte is zero, as in UTF-16 without a byte order mark.");
            if (mayBeBinary && bomEncoding is not (null or UTF8Encoding))
                throw new CliException(
                    ExitCode.Failed,
                    "The input cannot be split with --delimiter.",
                    $"It starts with the byte order mark of {bomEncoding.WebName}, so it could be text or binary data.",
                    "Save text as UTF-8. Encode binary records, and read them with -f '%v{base64}'."
                );
            reader.AdvanceTo(read.Buffer.GetPosition(bomEncoding?.Preamble.Length ?? 0));
            return bomEncoding is null or UTF8Encoding
                ? reader
                : PipeReader.Create(
                    Encoding.CreateTranscodingStream(reader.AsStream(), bomEncoding, Encoding.UTF8),
                    ReaderOptions
                );
        }
    }

    /// <summary>A read from a terminal or pipe cannot be cancelled, so cancellation abandons it.</summary>
    private static async Task<ReadResult> NextAsync(PipeReader reader, CancellationToken ct)
    {
        try
        {
            return await reader.ReadAsync(ct).AsTask().WaitAsync(ct);
        }
        catch (DecoderFallbackException)
        {
            throw EncodingError("The input does not match the encoding of its byte order mark.");
        }
    }

    private static SequencePosition? Find(ReadOnlySequence<byte> text, byte[] delimiter) =>
        new SequenceReader<byte>(text).TryReadTo(out ReadOnlySequence<byte> before, delimiter) ? before.End : null;

    private static byte[] TrimCarriageReturn(ReadOnlySequence<byte> line) =>
        line.ToArray() switch
        {
            [.. var text, (byte)'\r'] => text,
            var text => text,
        };

    private static void CheckLength(long bytes, string what)
    {
        if (bytes > RecordBytesMax)
            throw new CliException(
                ExitCode.Failed,
                $"{what} is too long for a record.",
                $"It exceeds {DisplayFormat.Bytes(RecordBytesMax)}.",
                "Check that it is the right input."
            );
    }

    private static CliException EncodingError(string why) =>
        new(
            ExitCode.Failed,
            "The input cannot be read as lines.",
            why,
            "Save it as UTF-8, or send it unchanged as one record with --format raw."
        );
}
