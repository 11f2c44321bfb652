namespace RaftLog.Tidy.Tests;

/// <summary>A reference from one source file to a type that another file declares.</summary>
internal sealed record TypeUse(SourceFile From, SourceFile To, string Type)
{
    public override string ToString() => $"{From.Path} uses {Type} ({To.Path})";
}
