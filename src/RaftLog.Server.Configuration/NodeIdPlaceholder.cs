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
        var id = new NodeOptions().Id.ToString(System.Globalization.CultureInfo.InvariantCulture);
        ConfigNode? own = null;
        if (
            tree.Children.TryGetValue("node", out var node)
            && node.Children.TryGetValue("id", out own)
            && own.Kind == RawKind.Scalar
        )
            id = own.Text;
        Fill(tree, own, id);
    }

    private static void Fill(ConfigNode parent, ConfigNode? own, string id)
    {
        foreach (var name in parent.Children.Keys.ToList())
            parent.Children[name] = Filled(parent.Children[name], own, id);
        foreach (var index in parent.Items.Keys.ToList())
            parent.Items[index] = Filled(parent.Items[index], own, id);
    }

    private static ConfigNode Filled(ConfigNode node, ConfigNode? own, string id)
    {
        if (node.Kind != RawKind.Scalar)
        {
            Fill(node, own, id);
            return node;
        }

        var isPlain = ReferenceEquals(node, own) || !node.Text.Contains(Text, StringComparison.Ordinal);
        return isPlain ? node : ConfigNode.Scalar(node.Origin, node.Text.Replace(Text, id, StringComparison.Ordinal));
    }
}
