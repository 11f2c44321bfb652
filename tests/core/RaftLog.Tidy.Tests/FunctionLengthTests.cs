using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace RaftLog.Tidy.Tests;

/// <summary>
/// A function of the product fits on a screen. Its lines count from the signature to the closing brace, including
/// comments, lambdas and local functions. A file's top-level statements are one function. Types and files have no
/// limit, because such a limit is met by moving code elsewhere without making it simpler.
/// </summary>
public class FunctionLengthTests
{
    private const int LinesMax = 70;

    [Fact]
    public void Functions_stay_within_the_line_limit()
    {
        var tooLong = (
            from file in SourceFile.Product
            from function in Functions(file)
            where Length(function) > LinesMax
            select $"{file.Path}:{function.Start.Line + 1}: {Length(function)} lines"
        ).ToList();

        if (tooLong.Count > 0)
            Assert.Fail($"These functions have more than {LinesMax} lines:\n{string.Join('\n', tooLong)}");
    }

    [Theory]
    [InlineData("class C {\n/// <summary/>\n[Fact]\nvoid M()\n{\n}\n}", 3)]
    [InlineData("class C { C()\n{\n} }", 3)]
    [InlineData("class C { int P {\nget\n{ return 1; }\n} }", 2)]
    [InlineData("class C { int P =>\n1; }", 2)]
    [InlineData("class C { void M() {\nvoid Local() {\n}\n} }", 4)]
    [InlineData("class C { Action[] _table = [\n() => {\n},\n]; }", 2)]
    [InlineData("First();\nSecond();\nvoid Local() { }", 2)]
    public void Every_kind_of_function_is_measured(string code, int lines) =>
        Assert.Equal(lines, Functions(new SourceFile("Sample.cs", code)).Max(Length));

    private static int Length(LinePositionSpan lines) => lines.End.Line - lines.Start.Line + 1;

    private static IEnumerable<LinePositionSpan> Functions(SourceFile file)
    {
        foreach (var function in file.Root.DescendantNodes().Where(IsFunction))
        {
            var signature = function
                .ChildNodesAndTokens()
                .First(static part => part.AsNode() is not AttributeListSyntax);
            yield return Lines(signature.SpanStart, function.Span.End);
        }

        var statements = file
            .Root.Members.Where(static member =>
                member is GlobalStatementSyntax { Statement: not LocalFunctionStatementSyntax }
            )
            .ToList();
        if (statements is [var first, ..])
            yield return Lines(first.SpanStart, statements[^1].Span.End);

        LinePositionSpan Lines(int start, int end) =>
            file.Root.SyntaxTree.GetLineSpan(TextSpan.FromBounds(start, end)).Span;
    }

    private static bool IsFunction(SyntaxNode node) =>
        node
            is BaseMethodDeclarationSyntax
                or AccessorDeclarationSyntax
                or LocalFunctionStatementSyntax
                or AnonymousFunctionExpressionSyntax
                or PropertyDeclarationSyntax { ExpressionBody: not null }
                or IndexerDeclarationSyntax { ExpressionBody: not null };
}
