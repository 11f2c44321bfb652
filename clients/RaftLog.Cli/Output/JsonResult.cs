using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace RaftLog.Cli;

/// <summary>
/// Writes JSON such as <c>{"kind": "TopicList", "version": 1, "items": […]}</c>. JSON Lines output has only the items,
/// plus one line of kind <c>Error</c> after a failure.
/// </summary>
internal sealed class JsonResult : IDocument, IDisposable
{
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Stream _output;
    private readonly Utf8JsonWriter _json;
    private readonly bool _isLines;
    private bool _isList;

    internal JsonResult(Stream output, bool isLines)
    {
        (_output, _isLines) = (output, isLines);

        // Relaxed escaping is safe because the output is not embedded in HTML. Control characters are still escaped.
        _json = new Utf8JsonWriter(
            _buffer,
            new JsonWriterOptions
            {
                Indented = !isLines,
                NewLine = "\n",
                Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            }
        );
    }

    public void Begin(string kind, bool isList)
    {
        _isList = isList;
        if (_isLines)
            return;
        _json.WriteStartObject();
        _json.WriteString("kind", kind);
        _json.WriteNumber("version", IDocument.Version);
        if (isList)
            _json.WriteStartArray("items");
    }

    public void Add(Row item)
    {
        if (!_isLines && !_isList)
            _json.WritePropertyName("item");
        Write(item);
        FlushBuffer(endsLine: _isLines);
    }

    public void End(Row summary, Row? error)
    {
        if (_isLines)
        {
            if (error is not null)
                Add(
                    new Row
                    {
                        { "kind", "Error" },
                        { "version", IDocument.Version },
                        { "error", error },
                    }
                );
            return;
        }

        if (_isList)
            _json.WriteEndArray();
        WriteFields(summary);
        if (error is not null)
        {
            _json.WritePropertyName("error");
            Write(error);
        }

        _json.WriteEndObject();
        FlushBuffer(endsLine: true);
    }

    public void Dispose() => _json.Dispose();

    private void FlushBuffer(bool endsLine)
    {
        _json.Flush();
        var json = _buffer.WrittenSpan;
        _output.Write(
            Ascii.IsValid(json) ? json : Encoding.UTF8.GetBytes(UserText.EscapeDocument(Encoding.UTF8.GetString(json)))
        );
        _buffer.ResetWrittenCount();
        if (!endsLine)
            return;
        _output.WriteByte((byte)'\n');
        _json.Reset();
    }

    private void WriteFields(Row row)
    {
        foreach (var field in row)
        {
            _json.WritePropertyName(field.Name);
            Write(field.Value);
        }
    }

    private void Write(Cell cell)
    {
        switch (cell.Value)
        {
            case string text:
                _json.WriteStringValue(text);
                break;
            case long number:
                _json.WriteNumberValue(number);
                break;
            case double number:
                _json.WriteNumberValue(number);
                break;
            case bool flag:
                _json.WriteBooleanValue(flag);
                break;
            case JsonElement scalar:
                scalar.WriteTo(_json);
                break;
            case Row row:
                _json.WriteStartObject();
                WriteFields(row);
                _json.WriteEndObject();
                break;
            case Cell[] or Row[]:
                _json.WriteStartArray();
                foreach (var item in cell.Items)
                    Write(item);
                _json.WriteEndArray();
                break;
            default:
                _json.WriteNullValue();
                break;
        }
    }
}
