using System.Text;

namespace RaftLog.Cli;

/// <summary>Prints a command's single result to stdout in the requested format.</summary>
/// <remarks>
/// On a broken pipe, <see cref="Raw"/>, <see cref="Add"/> and <see cref="Flush"/> throw, which ends a stream of
/// records. All other members ignore it, so a command's changes and exit code do not depend on its output being read.
/// </remarks>
internal sealed class Printer : IDisposable
{
    private const int BufferBytes = 64 << 10;

    /// <summary>EPIPE on Linux and macOS.</summary>
    private const int BrokenPipe = 32;

    private readonly BufferedStream _output;
    private readonly Terminal _terminal;
    private readonly IDocument? _document;
    private readonly bool _isWide;
    private readonly bool _isStyled;
    private bool _hasBegun;
    private bool _isPipeBroken;

    internal Printer(CliEnvironment cliEnvironment, OutputFormat format, Terminal terminal)
    {
        _output = new BufferedStream(cliEnvironment.Out, BufferBytes);
        (_terminal, _isWide, _isStyled) = (
            terminal,
            format == OutputFormat.Wide,
            terminal.HasColor && cliEnvironment.IsStdoutTerminal
        );
        _document = format switch
        {
            OutputFormat.Json or OutputFormat.Jsonl => new JsonResult(_output, isLines: format == OutputFormat.Jsonl),
            OutputFormat.Yaml => new YamlResult(_output),
            _ => null,
        };
    }

    /// <summary>True for tables, false for JSON and YAML.</summary>
    internal bool IsHumanReadable => _document is null;

    internal bool IsWide => _isWide;

    /// <summary>The fields that follow the items in JSON and YAML.</summary>
    internal Row Summary { get; } = [];

    /// <summary>
    /// The output stream, for commands with a custom text format. The caller must escape control characters.
    /// </summary>
    internal Stream Raw => _output;

    internal static bool IsBrokenPipe(Exception exception) => exception is IOException { HResult: BrokenPipe };

    /// <summary>Prints a list of items.</summary>
    /// <param name="kind">Identifies the result type for scripts, such as <c>TopicList</c>.</param>
    /// <param name="whenEmpty">The note printed to stderr instead of an empty table.</param>
    internal void List(string kind, IEnumerable<Row> rows, string whenEmpty) =>
        IgnoreBrokenPipe(() =>
        {
            List<Row> all = [.. rows];
            Begin(kind, isList: true);
            if (_document is not null)
                all.ForEach(_document.Add);
            else if (all.Count == 0)
                _terminal.WriteInfo(whenEmpty);
            else if (_terminal.IsQuiet)
                WriteLines(all.Select(static row => SafeText.Escape(row.First().Value.Text)));
            else
                WriteLines(
                    Table.Format(all, _isWide).Select((line, i) => i == 0 && _isStyled ? $"\e[1m{line}\e[0m" : line)
                );
        });

    /// <summary>Prints one item with its nested tables.</summary>
    internal void Item(string kind, Row item) =>
        IgnoreBrokenPipe(() =>
        {
            Begin(kind, isList: false);
            if (_document is not null)
                _document.Add(item);
            else
                WriteLines(Table.Format(item, _isWide));
        });

    /// <summary>
    /// Prints one item, or the given lines in human-readable output. Flushes immediately, since the command may keep
    /// running.
    /// </summary>
    internal void ItemWithMessage(string kind, Row item, params IEnumerable<string> lines) =>
        IgnoreBrokenPipe(() =>
        {
            Begin(kind, isList: false);
            if (_document is not null)
                _document.Add(item);
            else
                WriteLines(lines.Select(SafeText.Escape));
            Flush();
        });

    /// <summary>
    /// Begins a list whose items are streamed with <see cref="AddWithMessage"/> or <see cref="Add"/>.
    /// </summary>
    internal void Begin(string kind) => IgnoreBrokenPipe(() => Begin(kind, isList: true));

    /// <summary>Adds an item to machine-readable output only.</summary>
    internal void Add(Row item) => _document?.Add(item);

    /// <summary>
    /// Adds an item. Human-readable output shows the message and the item's nested tables, unless the message is null
    /// or <c>--quiet</c> is given.
    /// </summary>
    internal void AddWithMessage(Row item, string? message) =>
        IgnoreBrokenPipe(() =>
        {
            Add(item);
            if (IsHumanReadable && message is not null && !_terminal.IsQuiet)
                WriteLines(Table.FormatNested(item, _isWide).Prepend(SafeText.Escape(message)));
            Flush();
        });

    /// <summary>Flushes buffered output. Call this before the command waits.</summary>
    internal void Flush()
    {
        _terminal.EndProgress();
        _output.Flush();
    }

    /// <summary>Completes the document. Called by <c>CliProgram</c>.</summary>
    internal void End(CliException? failure) =>
        IgnoreBrokenPipe(() =>
        {
            if (!_hasBegun && failure is not null)
                Begin("Error", isList: false);
            if (_hasBegun)
                _document?.End(Summary, failure?.ToRow());
            Flush();
        });

    /// <summary>Neither closes nor flushes stdout, since writing to it may have caused the failure.</summary>
    public void Dispose() => (_document as IDisposable)?.Dispose();

    private void IgnoreBrokenPipe(Action print)
    {
        try
        {
            if (!_isPipeBroken)
                print();
        }
        catch (IOException e) when (IsBrokenPipe(e))
        {
            _isPipeBroken = true;
        }
    }

    private void Begin(string kind, bool isList)
    {
        Invariant.Check(!_hasBegun);
        _hasBegun = true;
        _document?.Begin(kind, isList);
    }

    private void WriteLines(IEnumerable<string> lines)
    {
        _terminal.EndProgress();
        foreach (var line in lines)
            _output.Write(Encoding.UTF8.GetBytes(line + "\n"));
        Flush();
    }
}
