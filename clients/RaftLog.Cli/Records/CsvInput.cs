using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Sylvan.Data.Csv;

namespace RaftLog.Cli.Records;

/// <summary>
/// Reads CSV with a header row. Each other row becomes a JSON object of strings, because only the user knows whether
/// 007 or 1.234 is a number.
/// </summary>
/// <param name="name">The input's name in messages.</param>
/// <param name="keyColumn">The column with the records' keys; null for none.</param>
internal sealed class CsvInput(string name, string? keyColumn)
{
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);
    private static readonly JsonWriterOptions JsonOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>The 1-based number of the current row, as a spreadsheet shows it.</summary>
    private long _row;

    /// <param name="input">The file.</param>
    /// <param name="separator">The character between fields; null to detect it.</param>
    /// <param name="ct">Cancels the reading.</param>
    /// <exception cref="CliException">The input is not a table, or is not Unicode text.</exception>
    internal async IAsyncEnumerable<OutgoingRecord> ReadAsync(
        Stream input,
        char? separator,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var bytes = await InputLines.OpenAsUtf8Async(input, ct);
        var named = await CsvSeparator.SkipPreambleAsync(bytes, ct);
        var options = new CsvDataReaderOptions
        {
            HasHeaders = false,
            Delimiter = separator ?? named ?? await DetectSeparatorAsync(bytes, ct),
            MaxBufferSize = InputLines.RecordBytesMax,

            // CSV has no comments, but the parser needs a character for them, and would skip rows that start with #.
            Comment = '\0',
            CommentHandler = new Action<string>(_ =>
                throw RowError("It starts with a NUL character.", "Save the file as CSV UTF-8.")
            ),
        };
        using var text = new StreamReader(bytes.AsStream(), StrictUtf8, detectEncodingFromByteOrderMarks: false);
        await using var csv = await ParseAsync(() => CsvDataReader.CreateAsync(text, options), ct);
        string[]? header = null;
        while (await ParseAsync(() => NextRowAsync(csv, ct), ct) is { } fields)
        {
            if (Array.TrueForAll(fields, string.IsNullOrWhiteSpace))
                continue;
            if (header is null)
                header = ToHeader(fields);
            else
                yield return ToRecord(header, fields);
        }
    }

    private async Task<char> DetectSeparatorAsync(PipeReader bytes, CancellationToken ct) =>
        await CsvSeparator.FindAsync(bytes, ct) switch
        {
            [var only] => only,
            var several => throw new CliException(
                ExitCode.Failed,
                $"Cannot tell the separator of {name}.",
                $"Its header has as many of each: {string.Join(' ', several).Replace("\t", "tab", StringComparison.Ordinal)}",
                "Name the separator with --delimiter."
            ),
        };

    private async Task<string[]?> NextRowAsync(CsvDataReader csv, CancellationToken ct)
    {
        _row++;
        return await csv.ReadAsync(ct) ? [.. Enumerable.Range(0, csv.RowFieldCount).Select(csv.GetString)] : null;
    }

    /// <summary>A read from a terminal or pipe cannot be cancelled, so cancellation abandons it.</summary>
    private async Task<T> ParseAsync<T>(Func<Task<T>> step, CancellationToken ct)
    {
        try
        {
            return await step().WaitAsync(ct);
        }
        catch (DecoderFallbackException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"Cannot read {name} as text.",
                "It has bytes that are not valid in UTF-8, or in the encoding of its byte order mark.",
                "Save it as CSV UTF-8."
            );
        }
        catch (CsvFormatException)
        {
            throw RowError(
                "A quoted field does not end, or has text after its closing quote.",
                "Double each quote within a quoted field."
            );
        }
    }

    /// <summary>A spreadsheet saves empty columns behind the table.</summary>
    private string[] ToHeader(string[] fields)
    {
        var names = Array.ConvertAll(fields, static each => each.Trim());
        if (
            names
                .Where(static each => each.Length > 0)
                .CountBy(static each => each)
                .FirstOrDefault(static each => each.Value > 1)
                .Key is
            { } repeated
        )
            throw RowError(
                $"The header has the column {repeated} twice.",
                "Give each column its own name in the first row."
            );
        if (keyColumn is not null && !names.Contains(keyColumn))
            throw RowError(
                $"The header has no column {keyColumn}. Its columns are: {string.Join(", ", names)}",
                "Correct --key-column, and remove any rows above the header."
            );
        return names;
    }

    private OutgoingRecord ToRecord(string[] header, string[] fields)
    {
        const string Advice =
            "Make the first row name every column, and quote a field that contains the separator. --delimiter sets the separator.";
        var needed = Array.FindLastIndex(header, static each => each.Length > 0) + 1;
        if (fields.Length < needed)
            throw RowError(
                $"It has {DisplayFormat.Count(fields.Length, "field")}, and the header has {needed}.",
                Advice
            );
        var value = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(value, JsonOptions))
        {
            json.WriteStartObject();
            foreach (var (index, text) in fields.Index())
            {
                if (header.ElementAtOrDefault(index) is { Length: > 0 } column)
                    json.WriteString(column, text);
                else if (text.Length > 0)
                    throw RowError($"Its field {index + 1} has no name in the header.", Advice);
            }

            json.WriteEndObject();
        }

        var key = keyColumn is null ? "" : fields[Array.IndexOf(header, keyColumn)];
        return new(key.Length == 0 ? null : StrictUtf8.GetBytes(key), value.WrittenSpan.ToArray()) { Line = _row };
    }

    private CliException RowError(string why, string advice) =>
        new(ExitCode.Failed, $"Row {Math.Max(1, _row)} of {name} is not valid.", why, advice);
}
