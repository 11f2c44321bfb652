namespace RaftLog.Server.Configuration;

/// <summary>One configuration error.</summary>
/// <param name="Origin">
/// The source location (<c>broker.yaml:6:5</c>, <c>RAFTLOG__NODE__ID</c>, <c>--set node.id=3</c>), or null if there is
/// none.
/// </param>
/// <param name="Path">
/// The key's full path, such as <c>listeners.1.port</c>; empty for an error about the whole file.
/// </param>
/// <param name="Problem">The message, worded to follow "path: ".</param>
public sealed record ConfigError(string? Origin, string Path, string Problem)
{
    /// <summary>
    /// The line for stderr: <c>broker.yaml:6:5: listeners.1.nmae: unknown key; did you mean 'name'?</c>
    /// </summary>
    public override string ToString()
    {
        // The origin "--set a.b=1" already names the key. So does "--set a.b", the form that omits a possible password.
        var originShowsPath = Origin is not null && $"{Origin}=".StartsWith($"--set {Path}=", StringComparison.Ordinal);
        var path = Path.Length == 0 || originShowsPath ? "" : Path + ": ";
        return Origin is null ? path + Problem : $"{Origin}: {path}{Problem}";
    }
}
