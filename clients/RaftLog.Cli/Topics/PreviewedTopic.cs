namespace RaftLog.Cli.Topics;

/// <summary>Keeps a confirmed deletion away from a topic that replaced the previewed topic during the prompt.</summary>
internal static class PreviewedTopic
{
    /// <summary>
    /// Checks nothing with <c>--yes</c>. There was no prompt then, and a script that has just recreated the topic may
    /// get either id from a lagging broker.
    /// </summary>
    /// <exception cref="CliException">The topic has another id than in the preview.</exception>
    internal static async Task RequireSameAsync(Invocation run, AdminClient admin, TopicDescription previewed)
    {
        if (
            !run.Get(run.Root.Globals.Yes)
            && (await admin.DescribeTopicAsync(previewed.Name, run.Token)).Id != previewed.Id
        )
            throw new CliException(
                ExitCode.Conflict,
                $"Topic {previewed.Name} was not changed.",
                "The topic was deleted and recreated after the preview.",
                "Run the command again to preview the new topic."
            );
    }
}
