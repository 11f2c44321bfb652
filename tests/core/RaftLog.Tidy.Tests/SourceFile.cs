using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RaftLog.Tidy.Tests;

/// <summary>
/// A parsed C# file. Type references are resolved by name, because binding the whole product would take as long as
/// compiling it. Extension method calls, inferred types, and names that are qualified or globally imported are missed.
/// </summary>
/// <param name="path">Relative to the repository: <c>src/RaftLog.Project/Folder/File.cs</c>.</param>
/// <param name="text">The file's content.</param>
internal sealed class SourceFile(string path, string text)
{
    private static readonly CSharpParseOptions Options = new(documentationMode: DocumentationMode.None);

    internal static IReadOnlyList<SourceFile> Product { get; } =
    [
        .. Repository
            .Files(".cs")
            .Where(static path => path.Split('/')[0] is "src" or "broker" or "clients")
            .Select(static path => new SourceFile(path, Repository.Read(path))),
    ];

    /// <summary>The type references between the files of the product's libraries.</summary>
    internal static IReadOnlyList<TypeUse> ProductUses { get; } =
        Uses([
            .. Product.Where(static file => file.Path.Split('/')[1].StartsWith("RaftLog.", StringComparison.Ordinal)),
        ]);

    internal string Path => path;

    internal string Project => path.Split('/')[1]["RaftLog.".Length..];

    internal CompilationUnitSyntax Root { get; } = SyntaxFactory.ParseCompilationUnit(text, options: Options);

    private BaseNamespaceDeclarationSyntax? Namespace =>
        Root.Members.OfType<BaseNamespaceDeclarationSyntax>().FirstOrDefault();

    /// <summary>Resolves the type names in each file. Skips a name that could refer to several folders.</summary>
    internal static List<TypeUse> Uses(params SourceFile[] files)
    {
        var declarations = (
            from file in files
            from member in file.Namespace?.Members ?? []
            select (Type: DeclaredName(member), File: file, Namespace: file.Namespace!.Name.ToString())
        ).ToLookup(static declaration => declaration.Type);

        return
        [
            .. from file in files
            let scope = file.NamespacesInScope()
            from type in file.UsedTypes()
            let targets = declarations[type]
                .Where(declaration => scope.Contains(declaration.Namespace))
                .Select(static declaration => declaration.File)
                .ToList()
            where targets.DistinctBy(static target => System.IO.Path.GetDirectoryName(target.Path)).Count() == 1
            from target in targets
            select new TypeUse(file, target, type),
        ];
    }

    private static string? DeclaredName(SyntaxNode node) =>
        node switch
        {
            BaseTypeDeclarationSyntax type => type.Identifier.Text,
            DelegateDeclarationSyntax type => type.Identifier.Text,
            PropertyDeclarationSyntax property => property.Identifier.Text,
            VariableDeclaratorSyntax variable => variable.Identifier.Text,
            ParameterSyntax parameter => parameter.Identifier.Text,
            _ => null,
        };

    private HashSet<string> NamespacesInScope()
    {
        var parts = Namespace?.Name.ToString().Split('.') ?? [];
        return
        [
            .. Root.Usings.Select(static directive => directive.NamespaceOrType.ToString()),
            .. parts.Select((_, last) => string.Join('.', parts[..(last + 1)])),
        ];
    }

    /// <summary>A name before a dot is a type unless the file declares a member with that name.</summary>
    private IEnumerable<string> UsedTypes()
    {
        var nodes = Namespace?.DescendantNodes().ToList() ?? [];
        var declared = nodes.Select(DeclaredName).ToHashSet();
        return nodes
            .OfType<SimpleNameSyntax>()
            .Where(name =>
                name.Parent switch
                {
                    MemberAccessExpressionSyntax access => access.Expression == name
                        && !declared.Contains(name.Identifier.Text),
                    QualifiedNameSyntax qualified => qualified.Left == name,
                    _ => SyntaxFacts.IsInTypeOnlyContext(name),
                }
            )
            .Select(static name => name.Identifier.Text)
            .Except(nodes.OfType<BaseTypeDeclarationSyntax>().Select(static type => type.Identifier.Text));
    }
}
