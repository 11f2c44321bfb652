using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RaftLog.Tidy.Tests;

public class FileSyncRuleTests
{
    /// <summary>On Unix, <c>FlushToDisk</c> and <c>FileStream.Flush(true)</c> ignore a failed fsync.</summary>
    [Fact]
    public void Only_FileSync_syncs_through_dotnet()
    {
        var callers =
            from file in SourceFile.Product
            from call in file.Root.DescendantNodes().OfType<InvocationExpressionSyntax>()
            let name = (call.Expression as MemberAccessExpressionSyntax)?.Name.Identifier.Text
            where
                name == "FlushToDisk"
                || (name == "Flush" && call.ArgumentList.ToString() is "(true)" or "(flushToDisk: true)")
            select file.Path;

        Assert.Equal(["src/RaftLog.Storage/Disks/FileSync.cs"], callers);
    }
}
