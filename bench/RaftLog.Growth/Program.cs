using RaftLog.Growth;

if (args is not [var broker, var cli, .. var names] || names.Except(Subject.All.Select(static s => s.Name)).Any())
{
    Console.Error.WriteLine("usage: RaftLog.Growth BROKER CLI [SUBJECT...]");
    Console.Error.WriteLine($"Subjects: {string.Join(' ', Subject.All.Select(static s => s.Name))}");
    return 2;
}

Console.WriteLine(Costs.TableHeader);
foreach (var subject in Subject.All.Where(subject => names is [] || names.Contains(subject.Name)))
{
    foreach (var size in (int[])[subject.Size, 10 * subject.Size])
    {
        await using var cluster = new Cluster(broker, cli, subject.BrokersAt(size), subject.Settings);
        await cluster.StartAsync();
        await subject.FillAsync(cluster, size);
        Console.WriteLine((await Costs.MeasureAsync(cluster, subject)).ToRow($"{size:N0} {subject.Name}"));
    }
}

return 0;
