mod watched_lanes;
