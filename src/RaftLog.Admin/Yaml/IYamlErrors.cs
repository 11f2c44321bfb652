namespace RaftLog.Admin.Yaml;

/// <summary>Receives the errors of a <see cref="YamlReader"/>.</summary>
internal interface IYamlErrors
{
    /// <param name="origin">The position in the file.</param>
    /// <param name="path">The key; empty for a syntax error.</param>
    /// <param name="problem">The problem and its fix.</param>
    void Add(ConfigOrigin? origin, string path, string problem);

    /// <summary>True if an error must not quote the key's value.</summary>
    bool MayBeSecret(string path);
}
