# The job of the Sidekiq worker that job_queues_test.py starts.
require 'sidekiq'

Sidekiq.configure_server do |config|
  sentinels = ENV.fetch('SENTINEL_PORTS', '').split.map { |port| { host: '127.0.0.1', port: port.to_i } }
  by_name = { url: ENV['REDIS_URL'].sub(%r{//[^/]+}, '//mymaster'), sentinels: sentinels, role: :master }
  config.redis = sentinels.empty? ? { url: ENV['REDIS_URL'] } : by_name
  options = config.respond_to?(:options) ? config.options : config # Sidekiq 6, or 7
  options[:poll_interval_average] = 0.2 # seconds between looks for retries that are due
end

class Double
  include Sidekiq::Worker

  def perform(number, fails_once)
    attempt = Sidekiq.redis { |redis| redis.hincrby('attempts', number.to_s, 1) }
    raise 'once' if fails_once && attempt == 1

    Sidekiq.redis { |redis| redis.hincrby('done', number.to_s, 2 * number) }
  end
end
