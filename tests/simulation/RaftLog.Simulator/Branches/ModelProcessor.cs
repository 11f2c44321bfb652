namespace RaftLog.Simulator.Branches;

/// <summary>A group that writes one output record for each input record. Its memory outlives the clusters.</summary>
internal abstract class ModelProcessor(ModelSite site, string name)
{
    private readonly Dictionary<int, int> _inputOf = [];

    /// <summary>The name of the group, and of its output topic.</summary>
    internal string Name => name;

    /// <summary>The inputs that any run of this group has received, in any cluster.</summary>
    internal HashSet<int> Received { get; } = [];

    /// <summary>The inputs whose output an incident may have lost, as its report says.</summary>
    internal HashSet<int> Excused { get; } = [];

    protected ModelSite Site => site;

    protected ModelLog Output => site.Logs(name)[0];

    /// <summary>The outputs that no consumer may get.</summary>
    protected HashSet<int> Aborted { get; } = [];

    /// <summary>Returns true if the group is at the end of its input, and has committed that.</summary>
    /// <param name="recordsMax">The most input records to process.</param>
    /// <param name="commits">False to leave the input unfinished.</param>
    internal abstract bool Step(int recordsMax, bool commits);

    /// <summary>Gives the group its first positions in a new topic, so that it must receive all its records.</summary>
    internal abstract void StartAtZero();

    /// <summary>Returns the offset below which the group has finished its input.</summary>
    internal abstract long PositionIn(int partition);

    /// <summary>Returns the positions that a mirror would read.</summary>
    internal abstract Dictionary<TopicPartition, (long Offset, string Metadata)> ReadPositions(
        List<TopicPartition> partitions
    );

    /// <summary>Takes the steps that an earlier <see cref="Step"/> has left.</summary>
    internal virtual void Finish() { }

    /// <summary>Ends the process without leaving the group.</summary>
    internal virtual void Stop() { }

    internal virtual void LoseCluster() { }

    /// <summary>Notes an unclean election of the output.</summary>
    internal virtual void LoseOutput() => Excused.UnionWith(Received);

    /// <summary>Returns the inputs whose output a consumer gets.</summary>
    internal HashSet<int> ReadFinished()
    {
        var tokens = Output.ReadCommitted(Output.Start).ConvertAll(static each => each.Token);
        return tokens.Exists(Aborted.Contains)
            ? throw new ViolationException(
                "MeaningsStay",
                $"{name} shows the aborted token {tokens.Find(Aborted.Contains)}"
            )
            : [.. tokens.Select(token => _inputOf[token])];
    }

    /// <summary>Returns the tokens of the output.</summary>
    protected List<int> Process(List<LoggedRecord> input)
    {
        var output = input.ConvertAll(_ => site.NewToken());
        foreach (var (token, record) in output.Zip(input))
        {
            _inputOf[token] = record.Token;
            Received.Add(record.Token);
        }

        return output;
    }

    protected void Write(List<int> output)
    {
        if (output.Count > 0)
            Output.Append(ModelSite.RecordsOf(output));
    }
}
