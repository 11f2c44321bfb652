using System.Text.RegularExpressions;

namespace RaftLog.Tidy.Tests;

/// <summary>
/// The types that a C# file declares and uses, found without a compiler. Using directives alone are not enough, because
/// several folders and projects share a namespace. To avoid false alarms, a name counts only where it must be a type.
/// Extension method calls, qualified names, casts and code inside interpolated strings are missed.
/// </summary>
internal sealed partial class SourceFile
{
    private readonly string _namespace;
    private readonly string[] _imports;
    private readonly string[] _declaredTypes;
    private readonly string[] _usedTypes;

    /// <param name="path">Relative to the repository: <c>src/RaftLog.Project/Folder/File.cs</c>.</param>
    /// <param name="text">The file's content.</param>
    internal SourceFile(string path, string text)
    {
        var parts = path.Split('/');
        Path = path;
        Project = parts[1]["RaftLog.".Length..];
        Folder = parts.Length > 3 ? parts[2] : null;

        var code = CommentOrLiteral().Replace(text, "");
        var staticReceivers = Names(Receiver(), code).Except(Names(Member(), code));
        var declarations = TypeDeclaration().Matches(code);
        _namespace = Names(Namespace(), code).FirstOrDefault("");
        _imports = [.. Names(Import(), code)];
        _declaredTypes = [.. declarations.Where(static match => !match.Value.StartsWith(' ')).Select(Name)];
        _usedTypes = [.. Names(TypePosition(), code).Union(staticReceivers).Except(declarations.Select(Name))];
    }

    /// <summary>The type references between all files of the product.</summary>
    internal static IReadOnlyList<TypeUse> ProductUses { get; } =
        Uses([
            .. Repository
                .Files(".cs")
                .Where(static path => ProductPath().IsMatch(path))
                .Select(static path => new SourceFile(path, Repository.Read(path))),
        ]);

    internal string Path { get; }

    internal string Project { get; }

    /// <summary>The top-level folder in the project, or null for a file in the project's root.</summary>
    internal string? Folder { get; }

    /// <summary>Resolves the type names in each file. Skips a name that could refer to several folders.</summary>
    internal static List<TypeUse> Uses(params SourceFile[] files)
    {
        var declarations = files
            .SelectMany(static file => file._declaredTypes, static (file, type) => (file, type))
            .ToLookup(static pair => pair.type, static pair => pair.file);
        var uses = new List<TypeUse>();
        foreach (var file in files)
        {
            foreach (var type in file._usedTypes)
            {
                var candidates = declarations[type]
                    .Where(file.HasInScope)
                    .DistinctBy(static other => (other.Project, other.Folder))
                    .ToList();
                if (candidates is [var target])
                    uses.Add(new TypeUse(file, target, type));
            }
        }

        return uses;
    }

    private bool HasInScope(SourceFile other) =>
        _imports.Contains(other._namespace)
        || $"{_namespace}.".StartsWith($"{other._namespace}.", StringComparison.Ordinal);

    private static IEnumerable<string> Names(Regex pattern, string code) => pattern.Matches(code).Select(Name);

    private static string Name(Match match) => match.Groups["name"].Value;

    [GeneratedRegex(@"^(src|clients)/RaftLog\.")]
    private static partial Regex ProductPath();

    [GeneratedRegex(
        """//.*|/\*(?s:.*?)\*/|"{3}(?s:.*?)"{3}|@\$?"(?:[^"]|"")*"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'"""
    )]
    private static partial Regex CommentOrLiteral();

    [GeneratedRegex(@"^namespace (?<name>[\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^using (?<name>[\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Import();

    [GeneratedRegex(@"^ *(?:[a-z]+ )*(?:class|struct|interface|enum|record) (?<name>[A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();

    /// <summary>
    /// Matches a name after <c>new</c>, before an angle bracket, or before the identifier that it declares.
    /// </summary>
    [GeneratedRegex(
        @"(?<![\w.])(?:new (?<name>[A-Z]\w*)|(?<name>[A-Z]\w*)(?=>|<\w|\?? (?!(?:is|as|or|and|with|switch|when|in)\b)\w))"
    )]
    private static partial Regex TypePosition();

    /// <summary>
    /// Matches a name before a dot, which is a type unless the file declares a <see cref="Member"/> with that name.
    /// </summary>
    [GeneratedRegex(@"(?<![\w.])(?<name>[A-Z]\w*)\.")]
    private static partial Regex Receiver();

    [GeneratedRegex(@"[\w>?\])] (?<name>[A-Z]\w*)(?= [{=]|[,;)]|\n *\{)")]
    private static partial Regex Member();
}
