using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RaftLog.Snippets;

/// <summary>
/// Compiles snippets in this process, with the settings of a new console project. A warning is an error.
/// </summary>
internal static class SnippetCompiler
{
    private const string ImplicitUsings =
        "System System.Collections.Generic System.IO System.Linq System.Net.Http System.Threading System.Threading.Tasks";

    private const string FragmentUsings =
        "System.Buffers System.Net System.Text.Json System.Text.Json.Serialization Microsoft.Extensions.Configuration "
        + "Microsoft.Extensions.DependencyInjection Microsoft.Extensions.Hosting Microsoft.Extensions.Logging "
        + "RaftLog.Client RaftLog.Client.Hosting RaftLog.Client.SchemaRegistry "
        + "RaftLog.Primitives RaftLog.Protocol RaftLog.Records";

    private static readonly MetadataReference[] References =
    [
        // The runtime always sets this property.
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Where(static path => IsVisibleToApplications(Path.GetFileNameWithoutExtension(path).Split('.')))
            .Select(static path => MetadataReference.CreateFromFile(path)),
    ];

    /// <summary>Compiles a whole program, with nothing but the implicit usings.</summary>
    internal static Compiled CompileProgram(Snippet program) =>
        Emit(Create("Program", OutputKind.ConsoleApplication, [Located(program, 0, program.Code)]));

    /// <summary>Compiles all fragments into one assembly. The fragments of a page see each other's types.</summary>
    internal static Compiled CompileFragments(IEnumerable<Snippet> fragments)
    {
        var generators = Assembly
            .LoadFrom(Path.Combine(AppContext.BaseDirectory, "generators", "System.Text.Json.SourceGeneration.dll"))
            .GetExportedTypes()
            .Where(static type => type.IsAssignableTo(typeof(IIncrementalGenerator)))
            .Select(Activator.CreateInstance)
            .Cast<IIncrementalGenerator>();
        CSharpGeneratorDriver
            .Create([.. generators])
            .RunGeneratorsAndUpdateCompilation(
                Create("Fragments", OutputKind.DynamicallyLinkedLibrary, fragments.Select(SourceOf)),
                out var compilation,
                out _
            );
        return Emit(compilation);
    }

    /// <summary>Returns the class with a fragment's statements. A fragment that only declares types has none.</summary>
    internal static string ClassOf(Snippet fragment) => $"{NamespaceOf(fragment)}.Line{fragment.Line}";

    private static string NamespaceOf(Snippet fragment) =>
        "Page_" + string.Concat(fragment.Page.Where(char.IsAsciiLetterOrDigit));

    /// <summary>Puts the statements into a subclass of the page's context, and the types beside that class.</summary>
    private static string SourceOf(Snippet fragment)
    {
        var context = Pages.ContextOf(fragment);
        var members = SyntaxFactory.ParseCompilationUnit(fragment.Code).Members;
        var typesStart = members.FirstOrDefault(static each => each is not GlobalStatementSyntax)?.FullSpan.Start
            ?? fragment.Code.Length;
        var (statements, types) = (fragment.Code[..typesStart], fragment.Code[typesStart..]);
        var leavesHostUnbuilt =
            statements.Contains("builder.Services", StringComparison.Ordinal)
            && !statements.Contains(".Build()", StringComparison.Ordinal);
        var wrapper = $$"""
            public sealed class Line{{fragment.Line}} : {{context.GetType()}}
            {
                protected override async Task ExecuteAsync()
                {
            {{Located(fragment, 0, statements)}}
                    {{(leavesHostUnbuilt ? "await RunHostAsync(builder);" : "")}}
                }
            }
            """;
        return $"""
            {Directives("using", $"{FragmentUsings} {context.Usings}")}
            using static {context.GetType()};
            namespace {NamespaceOf(fragment)};
            {(statements.Length == 0 ? "" : wrapper)}
            {Located(fragment, statements.Count(static each => each == '\n'), types)}
            """;
    }

    private static string Located(Snippet snippet, int linesBefore, string code) =>
        $"#line {snippet.Line + linesBefore} \"{snippet.Page}\"\n{code}";

    private static string Directives(string keyword, string namespaces) =>
        string.Concat(
            namespaces.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => $"{keyword} {name};")
        );

    private static CSharpCompilation Create(string name, OutputKind kind, IEnumerable<string> sources) =>
        CSharpCompilation.Create(
            name,
            sources
                .Append(Directives("global using", ImplicitUsings))
                .Select(static source => CSharpSyntaxTree.ParseText(source)),
            References,
            new(kind, nullableContextOptions: NullableContextOptions.Enable)
        );

    private static Compiled Emit(Compilation compilation)
    {
        using var image = new MemoryStream();

        // The SDK also suppresses CS1701 and CS1702, which concern the versions of references.
        var problems = compilation
            .Emit(image)
            .Diagnostics.Where(static each =>
                each is { Severity: >= DiagnosticSeverity.Warning, Id: not ("CS1701" or "CS1702") }
            );
        return new(image.ToArray(), string.Join('\n', problems));
    }

    /// <summary>A package hides the assemblies that it bundles (ADR 0018).</summary>
    private static bool IsVisibleToApplications(string[] assembly) =>
        assembly
            is not ["RaftLog", not ("Client" or "Broker" or "Testing" or "Contract" or "Options" or "Snippets"), ..];

    /// <param name="Image">The assembly.</param>
    /// <param name="Errors">The compiler's messages, which name pages and lines; empty if it succeeded.</param>
    internal sealed record Compiled(byte[] Image, string Errors);
}
