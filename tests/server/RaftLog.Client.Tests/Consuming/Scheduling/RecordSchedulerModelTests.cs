namespace RaftLog.Client.Tests.Consuming.Scheduling;

public class RecordSchedulerModelTests
{
    [Fact]
    public void Order_commits_memory_fairness_and_progress_hold_in_every_history()
    {
        for (var seed = 0; seed < 400; seed++)
        {
            try
            {
                new SchedulerHistory(seed).Run();
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"Seed {seed}: {e.Message}", e);
            }
        }
    }
}
