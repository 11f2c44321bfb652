using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace RaftLog.Server.Configuration;

/// <summary>Reads YAML into <see cref="RawNode"/>s from YamlDotNet's events.</summary>
/// <remarks>
/// The library's own document model throws at the first duplicate key; reading events keeps going, so that a duplicate is
/// one error among the others. A syntax error ends the file: what came before it is kept and checked.
/// </remarks>
internal sealed class YamlReader
{
    private const int DepthMax = 32;

    /// <summary>An alias is a copy, so a few lines of aliases to aliases would fill any memory.</summary>
    private const int CopiesMax = 10_000;

    private const string MergeKey = "<<";

    private readonly string _fileName;
    private readonly string _text;
    private readonly ConfigErrors _errors;
    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, RawNode> _anchors = [];
    private int _copies;

    private YamlReader(string fileName, string text, ConfigErrors errors)
    {
        _fileName = fileName;
        _text = WhiteSpace.WithoutHarmless(text);
        _errors = errors;
        _parser = new Parser(new StringReader(_text));
    }

    /// <summary>The root mapping of <paramref name="text"/>; an empty one when the file says nothing.</summary>
    /// <param name="fileName">How errors call the file.</param>
    /// <param name="text">The file's text.</param>
    /// <param name="errors">Takes syntax errors and duplicate keys.</param>
    public static RawNode Read(string fileName, string text, ConfigErrors errors)
    {
        var reader = new YamlReader(fileName, text, errors);
        var root = RawNode.Mapping(reader.At(Mark.Empty));
        try
        {
            reader.ReadDocument(root);
        }
        catch (YamlException e)
        {
            reader.AddSyntaxError(e);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or IndexOutOfRangeException or OverflowException)
        {
            // The scanner gives up on some malformed text (a key inside an unclosed '[') by an exception without a position.
            errors.Add(reader.At(reader._parser.Current?.End ?? Mark.Empty), "", "not valid YAML after this place; is a bracket or quote not closed?");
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

    private void ReadDocument(RawNode root)
    {
        _parser.Consume<StreamStart>();
        if (!_parser.TryConsume<DocumentStart>(out _)) return;

        if (_parser.TryConsume<MappingStart>(out _))
        {
            ReadKeys(root, "", depth: 1);
        }
        else
        {
            var node = ReadNode(At(_parser.Current?.Start ?? Mark.Empty), "", depth: 1);
            if (node.Kind != RawKind.Null) _errors.Add(node.Origin, "", $"the file must be a mapping of keys, not {node.Kind.InWords()}");
        }

        _parser.Consume<DocumentEnd>();
        if (_parser.TryConsume<DocumentStart>(out var second)) _errors.Add(At(second.Start), "", "a second document is not read; remove the '---'");
    }

    private RawNode ReadNode(ConfigOrigin origin, string path, int depth)
    {
        if (depth > DepthMax) throw new YamlException(_parser.Current!.Start, _parser.Current.End, $"nested deeper than {DepthMax} levels");

        if (_parser.TryConsume<Scalar>(out var scalar)) return Anchored(scalar.Anchor, OfScalar(origin, scalar));
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors.TryGetValue(alias.Value, out var target)
                ? Copy(target, origin, alias, depth)
                : throw new YamlException(alias.Start, alias.End, SecretKeys.Contains(path) ? "unknown anchor; quote a value that starts with *" : $"unknown anchor '{alias.Value}'");
        }

        if (_parser.TryConsume<MappingStart>(out var mapping))
        {
            var node = RawNode.Mapping(origin);
            ReadKeys(node, path, depth + 1);
            return Anchored(mapping.Anchor, node);
        }

        var sequence = _parser.Consume<SequenceStart>();
        var list = RawNode.List(origin);
        for (var index = 0; !_parser.TryConsume<SequenceEnd>(out _); index++)
        {
            list.Items.Add(index, ReadNode(At(_parser.Current!.Start), Join(path, index.ToString()), depth + 1));
        }

        return Anchored(sequence.Anchor, list);
    }

    /// <summary>What an alias stands for, as if it were written there: a stronger source may then change one of the two.</summary>
    private RawNode Copy(RawNode node, ConfigOrigin origin, AnchorAlias alias, int depth)
    {
        if (depth > DepthMax || ++_copies > CopiesMax) throw new YamlException(alias.Start, alias.End, $"alias '{alias.Value}' stands for too much");
        var copy = node.WithoutContent(origin);
        foreach (var (name, child) in node.Children) copy.Children.Add(name, Copy(child, origin, alias, depth + 1));
        foreach (var (index, item) in node.Items) copy.Items.Add(index, Copy(item, origin, alias, depth + 1));
        return copy;
    }

    private void ReadKeys(RawNode mapping, string path, int depth)
    {
        RawNode? merged = null;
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
                if (merged is not null) _errors.Add(at, keyPath, "duplicate key; <<: [*one, *other] takes in several sections");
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

        if (merged is not null) Merge(mapping, merged, Join(path, MergeKey));
    }

    /// <summary>Adds the keys of <paramref name="merged"/>, one section or a list of them, that the mapping does not have. The first one wins.</summary>
    private void Merge(RawNode mapping, RawNode merged, string path)
    {
        foreach (var section in merged.Kind == RawKind.List ? merged.Items.Values : (IEnumerable<RawNode>)[merged])
        {
            if (section.Kind != RawKind.Mapping) _errors.Add(section.Origin, path, $"takes in the keys of a section (<<: *name), and this is {section.Kind.InWords()}");
            foreach (var (name, child) in section.Children) mapping.Children.TryAdd(name, child);
        }
    }

    private RawNode Anchored(AnchorName anchor, RawNode node)
    {
        if (!anchor.IsEmpty) _anchors[anchor] = node;
        return node;
    }

    private static RawNode OfScalar(ConfigOrigin origin, Scalar scalar)
    {
        var isNull = scalar is { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" };
        return isNull ? RawNode.Null(origin) : RawNode.Scalar(origin, scalar.Value);
    }

    private ConfigOrigin At(Mark mark) => At((int)Math.Max(1, mark.Line), (int)Math.Max(1, mark.Column));

    private ConfigOrigin At(int line, int column) => new(ConfigSource.File, line, column, $"{_fileName}:{line}:{column}");

    private static string Join(string path, string key) => path.Length == 0 ? key : $"{path}.{key}";

    /// <summary>The library's message as the rest of a sentence: its position is in front already.</summary>
    private static string Sentence(YamlException e)
    {
        var message = e.Message.Trim().TrimEnd('.');
        return message.Length > 1 && char.IsUpper(message[0]) && char.IsLower(message[1])
            ? char.ToLowerInvariant(message[0]) + message[1..]
            : message;
    }
}
