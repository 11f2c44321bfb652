using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace RaftLog.Cli;

/// <summary>
/// The YAML equivalent of <see cref="JsonResult"/>. Each item is emitted separately, so that output can be streamed.
/// </summary>
internal sealed partial class YamlResult(Stream output) : IDocument
{
    private bool _isList;
    private bool _hasItems;

    public void Begin(string kind, bool isList)
    {
        _isList = isList;
        Write(new Row { { "kind", kind }, { "version", IDocument.Version } });
    }

    public void Add(Row item)
    {
        if (_isList && !_hasItems)
            output.Write("items:\n"u8);
        _hasItems = true;
        Write(_isList ? Cell.Table([item]) : new Row { { "item", item } });
    }

    public void End(Row summary, Row? error)
    {
        if (_isList && !_hasItems)
            output.Write("items: []\n"u8);
        if (summary.Any())
            Write(summary);
        if (error is not null)
            Write(new Row { { "error", error } });
    }

    private void Write(Cell part) => Write(output, part);

    /// <summary>Writes a value as YAML, without the envelope of a result.</summary>
    internal static void Write(Stream output, Cell part)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        var emitter = new Emitter(text, EmitterSettings.Default.WithNewLine("\n"));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        Emit(emitter, part);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        output.Write(Encoding.UTF8.GetBytes(UserText.EscapeDocument(text.ToString())));
    }

    private static void Emit(Emitter emitter, Cell cell)
    {
        switch (cell.Value)
        {
            case Row row:
                emitter.Emit(new MappingStart());
                foreach (var field in row)
                {
                    Emit(emitter, field.Name);
                    Emit(emitter, field.Value);
                }

                emitter.Emit(new MappingEnd());
                break;
            case Cell[] or Row[]:
                emitter.Emit(
                    new SequenceStart(
                        AnchorName.Empty,
                        TagName.Empty,
                        isImplicit: true,
                        (cell.Value is Row[]) ? SequenceStyle.Block : SequenceStyle.Flow
                    )
                );
                foreach (var item in cell.Items)
                    Emit(emitter, item);
                emitter.Emit(new SequenceEnd());
                break;
            case string text:
                var style = PlainScalar().IsMatch(text) ? ScalarStyle.Plain : ScalarStyle.DoubleQuoted;
                emitter.Emit(
                    new Scalar(
                        AnchorName.Empty,
                        TagName.Empty,
                        text,
                        style,
                        isPlainImplicit: true,
                        isQuotedImplicit: true
                    )
                );
                break;
            default:
                // Convert.ToString does not return null here: the value is a number or a bool.
                emitter.Emit(
                    new Scalar(
                        cell.Value is null
                            ? "null"
                            : Convert.ToString(cell.Value, CultureInfo.InvariantCulture)!.ToLowerInvariant()
                    )
                );
                break;
        }
    }

    /// <summary>Matches text that every YAML version parses as a string without quotes.</summary>
    [GeneratedRegex(@"^(?!(y|n|yes|no|on|off|true|false|null)\z)[a-z][a-z0-9_./-]*\z", RegexOptions.IgnoreCase)]
    private static partial Regex PlainScalar();
}
