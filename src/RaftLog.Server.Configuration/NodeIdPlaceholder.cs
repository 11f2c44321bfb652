namespace RaftLog.Server.Configuration;

/// <summary>
/// Lets several nodes share one file by replacing <c>{node.id}</c> in values with the node id, from whichever source
/// set it: <c>port: 909{node.id}</c>, <c>dataDir: data/{node.id}</c>.
/// </summary>
internal static class NodeIdPlaceholder
{
    internal const string Text = "{node.id}";

    /// <summary>
    /// Fills in the placeholder everywhere below <paramref name="tree"/>, except in <c>node.id</c> itself.
    /// </summary>
    public static void Fill(ConfigNode tree)
    {
        var id = tree.Children.GetValueOrDefault("node")?.Children.GetValueOrDefault("id")
            is { Kind: RawKind.Scalar } own
            ? own.Text
            : new NodeOptions().Id.ToString(System.Globalization.CultureInfo.InvariantCulture);
        tree.ReplaceScalars(
            (path, node) =>
                path == "node.id" || !node.Text.Contains(Text, StringComparison.Ordinal)
                    ? node
                    : ConfigNode.Scalar(node.Origin, node.Text.Replace(Text, id, StringComparison.Ordinal))
        );
    }
}
