using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace RaftLog.Admin.Yaml;

/// <summary>Reads YAML into <see cref="ConfigNode"/>s from YamlDotNet's events.</summary>
/// <remarks>
/// The library's document model throws on the first duplicate key. Reading events allows duplicates to be reported
/// along with other errors. A syntax error stops parsing, but the content before it is still validated.
/// </remarks>
internal sealed class YamlReader
{
    private const int DepthMax = 32;

    /// <summary>
    /// Limits alias expansion. Each alias is copied, so a few lines of nested aliases could otherwise exhaust memory.
    /// </summary>
    private const int CopiesMax = 10_000;

    private const string MergeKey = "<<";

    private readonly string _fileName;
    private readonly string _text;
    private readonly IYamlErrors _errors;
    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, ConfigNode> _anchors = [];
    private int _copies;

    private YamlReader(string fileName, string text, IYamlErrors errors)
    {
        _fileName = fileName;
        _text = WhiteSpace.ReplaceHarmlessTabs(text);
        _errors = errors;
        _parser = new Parser(new StringReader(_text));
    }

    /// <summary>Returns the root mapping of <paramref name="text"/>, which is empty for an empty file.</summary>
    /// <param name="fileName">The file name to show in errors.</param>
    /// <param name="text">The file's text.</param>
    /// <param name="errors">Receives syntax errors and duplicate key errors.</param>
    public static ConfigNode Read(string fileName, string text, IYamlErrors errors)
    {
        var reader = new YamlReader(fileName, text, errors);
        var root = ConfigNode.Mapping(reader.At(Mark.Empty));
        try
        {
            reader.ReadDocument(root);
        }
        catch (YamlException e)
        {
            reader.AddSyntaxError(e);
        }
        catch (Exception e)
            when (e is InvalidOperationException or ArgumentException or IndexOutOfRangeException or OverflowException)
        {
            // For some malformed text, such as a key inside an unclosed '[', the scanner throws an exception without a
            // position.
            errors.Add(
                reader.At(reader._parser.Current?.End ?? Mark.Empty),
                "",
                "not valid YAML after this position; is a bracket or quote not closed?"
            );
        }

        return root;
    }

    private void AddSyntaxError(YamlException e)
    {
        if (WhiteSpace.CauseOf(_text, e, lineRead: _parser.Current?.End.Line ?? 0) is { } cause)
        {
            _errors.Add(At(cause.Line, cause.Column), "", "not valid YAML: " + cause.Problem);
        }
        else
        {
            _errors.Add(At(e.Start), "", "not valid YAML: " + Sentence(e));
        }
    }

    private void ReadDocument(ConfigNode root)
    {
        _parser.Consume<StreamStart>();
        if (!_parser.TryConsume<DocumentStart>(out _))
            return;

        if (_parser.TryConsume<MappingStart>(out _))
        {
            ReadKeys(root, "", depth: 1);
        }
        else
        {
            var node = ReadNode(At(_parser.Current?.Start ?? Mark.Empty), "", depth: 1);
            if (node.Kind != RawKind.Null)
                _errors.Add(node.Origin, "", $"the file must be a mapping of keys, not {node.Kind.Describe()}");
        }

        _parser.Consume<DocumentEnd>();
        if (_parser.TryConsume<DocumentStart>(out var second))
            _errors.Add(At(second.Start), "", "multiple YAML documents are not supported; remove the '---'");
    }

    private ConfigNode ReadNode(ConfigOrigin origin, string path, int depth)
    {
        if (depth > DepthMax)
            throw new YamlException(
                _parser.Current!.Start,
                _parser.Current.End,
                $"nested deeper than {DepthMax} levels"
            );

        if (_parser.TryConsume<Scalar>(out var scalar))
            return Anchored(scalar.Anchor, OfScalar(origin, scalar));
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors.TryGetValue(alias.Value, out var target)
                ? Copy(target, origin, alias, depth)
                : throw new YamlException(
                    alias.Start,
                    alias.End,
                    _errors.MayBeSecret(path)
                        ? "unknown anchor; quote a value that starts with *"
                        : $"unknown anchor '{alias.Value}'"
                );
        }

        if (_parser.TryConsume<MappingStart>(out var mapping))
        {
            var node = ConfigNode.Mapping(origin);
            ReadKeys(node, path, depth + 1);
            return Anchored(mapping.Anchor, node);
        }

        var sequence = _parser.Consume<SequenceStart>();
        var list = ConfigNode.List(origin);
        for (var index = 0; !_parser.TryConsume<SequenceEnd>(out _); index++)
        {
            list.Items.Add(index, ReadNode(At(_parser.Current!.Start), Join(path, index.ToString()), depth + 1));
        }

        return Anchored(sequence.Anchor, list);
    }

    /// <summary>
    /// Expands an alias as a deep copy, so that an override can change the original and the copy independently.
    /// </summary>
    private ConfigNode Copy(ConfigNode node, ConfigOrigin origin, AnchorAlias alias, int depth)
    {
        if (depth > DepthMax || ++_copies > CopiesMax + _text.Length)
            throw new YamlException(
                alias.Start,
                alias.End,
                $"alias '{alias.Value}' expands to too many nodes or levels"
            );
        var copy = node.WithoutContent(origin);
        foreach (var (name, child) in node.Children)
            copy.Children.Add(name, Copy(child, origin, alias, depth + 1));
        foreach (var (index, item) in node.Items)
            copy.Items.Add(index, Copy(item, origin, alias, depth + 1));
        return copy;
    }

    private void ReadKeys(ConfigNode mapping, string path, int depth)
    {
        ConfigNode? merged = null;
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var at = At(_parser.Current!.Start);
            if (!_parser.TryConsume<Scalar>(out var key))
            {
                throw new YamlException(_parser.Current.Start, _parser.Current.End, "a key must be plain text");
            }

            var keyPath = Join(path, key.Value);
            var value = ReadNode(at, keyPath, depth);
            if (key is { Value: MergeKey, Style: ScalarStyle.Plain })
            {
                if (merged is not null)
                    _errors.Add(at, keyPath, "duplicate key; <<: [*one, *other] merges several sections");
                merged ??= value;
            }
            else if (mapping.Children.TryGetValue(key.Value, out var first))
            {
                _errors.Add(at, keyPath, $"duplicate key; the first is on line {first.Origin.Line}");
            }
            else
            {
                mapping.Children.Add(key.Value, value);
            }
        }

        if (merged is not null)
            Merge(mapping, merged, Join(path, MergeKey));
    }

    /// <summary>
    /// Adds the keys of <paramref name="merged"/>, a section or a list of sections, that the mapping lacks. The first
    /// occurrence of a key wins.
    /// </summary>
    private void Merge(ConfigNode mapping, ConfigNode merged, string path)
    {
        foreach (var section in merged.Kind == RawKind.List ? merged.Items.Values : (IEnumerable<ConfigNode>)[merged])
        {
            if (section.Kind != RawKind.Mapping)
                _errors.Add(
                    section.Origin,
                    path,
                    $"can only merge a section (<<: *name), but found {section.Kind.Describe()}"
                );
            foreach (var (name, child) in section.Children)
                mapping.Children.TryAdd(name, child);
        }
    }

    private ConfigNode Anchored(AnchorName anchor, ConfigNode node)
    {
        if (!anchor.IsEmpty)
            _anchors[anchor] = node;
        return node;
    }

    private static ConfigNode OfScalar(ConfigOrigin origin, Scalar scalar)
    {
        var isNull = scalar is { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" };
        return isNull ? ConfigNode.Null(origin) : ConfigNode.Scalar(origin, scalar.Value);
    }

    private ConfigOrigin At(Mark mark) => At((int)Math.Max(1, mark.Line), (int)Math.Max(1, mark.Column));

    private ConfigOrigin At(int line, int column) => new(OriginKind.File, line, column, $"{_fileName}:{line}:{column}");

    private static string Join(string path, string key) => path.Length == 0 ? key : $"{path}.{key}";

    /// <summary>Formats the library's message to follow the position prefix.</summary>
    private static string Sentence(YamlException e)
    {
        var message = e.Message.Trim().TrimEnd('.');
        return message.Length > 1 && char.IsUpper(message[0]) && char.IsLower(message[1])
            ? char.ToLowerInvariant(message[0]) + message[1..]
            : message;
    }
}
