using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace RaftLog.Protocol.Generator.Model;

/// <summary>A declaration error and its location. Holds no reference to a syntax tree.</summary>
internal sealed record DeclarationError(string Message, string File, TextSpan Span, LinePositionSpan Lines)
{
    private static readonly DiagnosticDescriptor BadDeclaration = new(
        "RLP001",
        "Wire message declaration",
        "{0}",
        "Protocol",
        DiagnosticSeverity.Error,
        isEnabledByDefault: true
    );

    public static DeclarationError At(ISymbol symbol, string message)
    {
        var location = symbol.Locations.FirstOrDefault(candidate => candidate.IsInSource);
        return location is null
            ? new DeclarationError(message, "", default, default)
            : new DeclarationError(
                message,
                location.SourceTree!.FilePath,
                location.SourceSpan,
                location.GetLineSpan().Span
            );
    }

    public Diagnostic ToDiagnostic() =>
        Diagnostic.Create(
            BadDeclaration,
            File.Length == 0 ? Location.None : Location.Create(File, Span, Lines),
            Message
        );
}

/// <summary>A message model, or its declaration errors.</summary>
internal sealed record DeclarationResult(MessageModel? Message, EquatableArray<DeclarationError> Errors);
